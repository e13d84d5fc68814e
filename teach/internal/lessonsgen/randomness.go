package main

import (
	"fmt"
	"math"

	"github.com/castaway-kv/castaway/fuzz/experiment"
	"github.com/castaway-kv/castaway/teach/lessons"
	"github.com/castaway-kv/castaway/teach/plot"
)

// randomnessLesson ends with a slider for the random part of the election timeout.
const randomnessLesson = "04-nobody-wins"

// writeRandomness writes a row of the plot for each stop of the slider.
func writeRandomness(l *lessons.Lesson) error {
	var rows []plot.Row
	for _, maxAddedMs := range []int{0, 5, 10, 20, 50, 100, 400} {
		row, err := measureFailover(l, maxAddedMs)
		if err != nil {
			return err
		}
		rows = append(rows, row)
	}
	return writeJSON("plots/randomness", rows)
}

// measureFailover crashes the lesson's leader with many seeds.
func measureFailover(l *lessons.Lesson, maxAddedMs int) (row plot.Row, err error) {
	const seeds, minTimeoutMs = 200, 400

	row.Name = fmt.Sprintf("%d–%d ms", minTimeoutMs, minTimeoutMs+maxAddedMs)
	if maxAddedMs == 0 {
		row.Name = fmt.Sprintf("%d ms", minTimeoutMs)
	}
	s, err := l.Variant([]string{
		"no timing", fmt.Sprintf("timing election %dms..%dms heartbeat 50ms", minTimeoutMs, minTimeoutMs+maxAddedMs),
		"no run", "run 2s", "at 300ms mark crash", "at 300ms crash S1",
	})
	if err != nil {
		return row, err
	}

	var runs []experiment.Run
	for seed := uint64(1); seed <= seeds; seed++ {
		r := experiment.Execute(s, experiment.PeriodOf(s), seed)
		if r.Failure != "" {
			return row, fmt.Errorf("timeouts of %s, seed %d: %s", row.Name, seed, r.Failure)
		}
		runs = append(runs, r)

		// The lesson only draws the dots, so texts and further digits would be downloaded in vain.
		v := plot.ValueOf(&r, experiment.NoLeader)
		row.Values = append(row.Values, plot.Value{Kind: v.Kind, Position: math.Round(v.Position)})
	}
	row.Summary = plot.Summarize(runs, experiment.NoLeader)
	return row, nil
}
