package workload_test

// Two clients increment the same counter five times each.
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
	response, err := w.CommittedStore().Range(kv.RangeRequest{Span: kv.Span{Key: "n"}})
	if err != nil {
		panic(err)
	}
	fmt.Println(response.KVs[0].Value)
	// Output: 10
}
