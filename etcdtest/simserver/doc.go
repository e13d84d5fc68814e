// Package simserver lets real clients use a simulated cluster: a raftsim.World that keeps step with the clock.
//
// Each member is a server.Backend, which server/api serves. Requests become actions of the world's schedule, so that
// raftsim.World.Config describes a run that needs no client any more, and is the same run.
//
// In a bubble of testing/synctest, time is virtual, and the run depends on nothing but what the clients do. Time stands
// still there while any goroutine has something to do. So what the clients ask for at one moment is complete a nanosecond
// later. It is then handed to the world, in an order that does not depend on the goroutines.
package simserver
