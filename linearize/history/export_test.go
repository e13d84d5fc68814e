package history

const (
	MaxLine     = maxLine
	MaxJSONLine = maxJSONLine
)
