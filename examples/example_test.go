package examples_test

func Example() {
	text, _ := examples.Bug("commit-old-term")
	s, err := scenario.Parse(text)
	if err != nil {
		panic(err)
	}
	result, err := scenario.Run(s, scenario.Options{})
	if err != nil {
		panic(err)
	}
	fmt.Println(result.ViolatedProperty())
	// Output: LeaderCompleteness
}
