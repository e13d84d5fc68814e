package check_test

func Example() {
	config := raftsim.Default(3)
	for _, name := range []string{"ann", "bob"} {
		config.Clients = append(config.Clients, raftsim.Client{
			Name: name, Timeout: raftsim.Second, Workload: &workload.CASCounter{Key: "n", Increments: 5},
		})
	}
	w, err := raftsim.New(config)
	if err != nil {
		panic(err)
	}
	w.Run(3 * raftsim.Second)
	fmt.Println(check.Run(w).Result)
	// Output: linearizable
}
