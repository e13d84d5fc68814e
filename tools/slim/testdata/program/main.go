// A program that uses what slim changes: deep stacks, goroutines, panics and the garbage collector.
package main

import (
	"fmt"
	"runtime"
)

func main() {
	values := make(chan []int)
	go func() { values <- grow(2000) }()
	list := <-values
	runtime.GC()
	defer func() { fmt.Println("recovered:", recover() != nil, len(list)) }()
	fmt.Println(list[len(list)])
}

// grow lets the stack grow, and calls the garbage collector when it is deep.
func grow(depth int) []int {
	if depth == 0 {
		runtime.GC()
		return nil
	}
	return append(grow(depth-1), depth)
}
