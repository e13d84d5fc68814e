package cli

import "runtime/debug"

// CollectRarely sets the garbage collector for a command that runs many simulations. Their live heap is small, so
// collecting less often saves CPU time at little cost in memory.
func CollectRarely() { debug.SetGCPercent(400) }
