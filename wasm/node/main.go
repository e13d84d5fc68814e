package main

// main is never called, because the module is a library.
func main() {}
