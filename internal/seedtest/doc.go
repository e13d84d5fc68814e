// Package seedtest runs seeds, shrinks a failure, and concludes whether a test has passed, failed or tested nothing.
// etcdtest, rafttest, simtest, castaway cluster and castaway/test all use it, and differ only in how they run one seed:
// in a child process, against a command, or in JavaScript.
//
// A harness describes each run with an [Outcome], which it embeds in a type of its own:
//
//	suite := seedtest.NewSuite[*result](seedtest.Plan{Count: 100})
//	suite.Run(workers, func(seed uint64) { suite.Add(run(seed, nil)) })
//	if c := suite.Conclude(); c.Verdict == seedtest.Failed {
//		rerun := func(only seedtest.Selection) *result { return run(c.Cause.Seed, only) }
//		fmt.Print(seedtest.Shrinker[*result]{Rerun: rerun}.Shrink(ctx, c.Cause))
//	}
//
// [Settings] turns flags and environment variables into the [Plan] of a suite, in the same way for all harnesses.
// [Suite.Conclude] has the rules for a pass. Package gotest connects a suite to the flags and subtests of go test.
package seedtest
