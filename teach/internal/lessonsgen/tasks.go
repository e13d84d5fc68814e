package main

import (
	"fmt"

	"github.com/castaway-kv/castaway/teach/exercises"
)

// taskEntry is the Go side of TaskEntry in web/src/lessons/text-types.ts.
type taskEntry struct {
	Name      string `json:"name"`
	Title     string `json:"title"`
	Minutes   int64  `json:"minutes"`
	Objective string `json:"objective"`
	Rule      string `json:"rule,omitempty"`
	RuleName  string `json:"ruleName,omitempty"`
	Practice  string `json:"practice,omitempty"`
}

// openTask returns a built-in level or exercise, and the name of its page.
func openTask(name string) (task *exercises.Task, pageName string, err error) {
	source, _ := exercises.Source(name)
	if task, err = exercises.Parse(source); err != nil {
		return nil, "", fmt.Errorf("teach/exercises/%s.task: %w", name, err)
	}
	if (task.Dare == "") != (task.Keep == nil) {
		return nil, "", fmt.Errorf(`teach/exercises/%s.task: a level needs both "dare" and "keep"`, name)
	}
	if task.Dare == "" {
		name = "exercise-" + name
	}
	return task, name, nil
}

func listTasks() (entries []taskEntry, err error) {
	for _, name := range exercises.Names() {
		task, pageName, err := openTask(name)
		if err != nil {
			return nil, err
		}

		e := taskEntry{
			Name: pageName, Title: task.Title, Minutes: task.Minutes,
			Objective: task.Objective, Practice: task.Practice,
		}
		if task.Keep != nil {
			e.RuleName, e.Rule = task.Keep.Label, task.Keep.Text
		}
		entries = append(entries, e)
	}
	return entries, nil
}

// writeTaskPages writes what each level and exercise shows while its engine loads.
func writeTaskPages() error {
	for _, name := range exercises.Names() {
		task, pageName, err := openTask(name)
		if err != nil {
			return err
		}

		page := task.Page()
		page.Demo = task.Demo()
		if err := writeJSON("tasks/"+pageName, page); err != nil {
			return err
		}
	}
	return nil
}
