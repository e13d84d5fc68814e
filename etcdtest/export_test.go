package etcdtest

// PretendGoleak makes the runs of this process behave as if the test binary contained goleak.
func PretendGoleak() { hasGoleak = func() bool { return true } }
