package trace

// Causes returns all causes.
func Causes() []Cause {
	list := make([]Cause, len(causeTemplates))
	for i := range list {
		list[i] = Cause(i)
	}
	return list
}
