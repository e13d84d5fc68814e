package interleave

import (
	"slices"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/figure"
	"github.com/castaway-kv/castaway/kv/move"
)

// Row returns the step as a row of the history of revisions.
func (s *Step) Row() figure.Row {
	task := s.Before.Task
	row := figure.Step{
		Client: task.Clients[s.Move.Client].Name, Move: s.Move.Kind,
		Request: s.Request, Response: s.Response, Err: s.Err, Owners: task.LeaseOwner,
		Before: s.Before.machine.Store(), After: s.After.machine.Store(),
	}.Row()
	row.Violation = s.Violations != nil
	return row
}

// DrawClient returns a client's program and variables in the state s. steps are the steps that led there, from which
// it marks the branch that ran and the values that were replaced.
func (s *State) DrawClient(client int, steps []*Step) figure.Client {
	// Find the client's last request. An expiry or a late arrival does not run its program.
	var last *Step
	for _, step := range steps {
		if step.Move.Client == client && step.Move.Kind != move.Expire && step.Move.Kind != move.Arrive {
			last = step
		}
	}

	c := figure.Client{Name: s.Task.Clients[client].Name}
	if s.Done(client) {
		c.Status = "stopped"
	}

	for i, statement := range s.Task.Clients[client].Program {
		drawn := statement.draw()
		if last != nil && last.Statement == i && last.Move.Kind == move.Serve {
			last.markBranches(drawn.Lines)
		}
		drawn.Next = i == s.Clients[client].Next
		c.Program = append(c.Program, drawn)
	}

	for i, name := range s.Task.Variables {
		assigned, isRevision := assigns(s.Task.Clients[client].Program, i)
		if !assigned || name == "LEASE" {
			continue
		}
		v := figure.Variable{Name: name, Value: figure.Value{Text: s.Clients[client].Vars[i], IsRevision: isRevision}}
		if last != nil && last.sentWith[i] != v.Value.Text {
			v.Previous = last.sentWith[i]
		}
		c.Variables = append(c.Variables, v)
	}
	return c
}

// draw returns the statement's lines.
func (s Statement) draw() (drawn figure.Statement) {
	if s.Kind == Txn {
		drawn.Caption = "one transaction"
	}
	if s.Blank != "" {
		drawn.Caption = "your transaction “" + s.Blank + "”"
	}

	for _, text := range s.Lines {
		line := figure.Line{Code: text}
		if s.Kind == Txn {
			line.Keyword, line.Code = cutWord(text)
		}
		// The line "txn NAME" only stands for a blank that is not filled.
		if line.Keyword != "txn" {
			drawn.Lines = append(drawn.Lines, line)
		}
	}
	return drawn
}

// markBranches shows in the lines of the step's transaction which compares were true, and which branch ran.
func (s *Step) markBranches(lines []figure.Line) {
	txn, ok := s.Request.(kv.TxnRequest)
	if !ok || s.Err != nil {
		return
	}

	branch, tone := "then", figure.Good
	if s.Failed() {
		branch, tone = "else", figure.Stale
	}

	// The first len(txn.Compare) lines are the compares, and the others belong to the branches.
	for i := range lines {
		switch line := &lines[i]; {
		case i >= len(txn.Compare) && line.Keyword == branch:
			line.Note, line.Tone = "ran", tone
		case i >= len(txn.Compare):
			line.Skipped = true
		case figure.Compare(s.Before.machine.Store(), txn.Compare[i], nil).Holds:
			line.Note, line.Tone = "was true", figure.Good
		default:
			line.Note, line.Tone = "was false", figure.Stale
		}
	}
}

// assigns reports whether a program assigns a variable, and whether it stores a revision in it.
func assigns(program []Statement, variable int) (assigned, isRevision bool) {
	for _, s := range program {
		for _, op := range slices.Concat(s.success, s.failure) {
			field := slices.Index(op.targets, variable)
			command := op.words[0].Text
			assigned = assigned || field >= 0
			// A get returns the value, the mod revision and the create revision. A write returns its revision.
			isOfKey := command == "get" && (field == 1 || field == 2)
			isOfWrite := (command == "put" || command == "del") && field == 0
			isRevision = isRevision || isOfKey || isOfWrite
		}
		for _, d := range s.decisions {
			for _, a := range d.assigns {
				assigned = assigned || a.variable == variable
			}
		}
	}
	return assigned, isRevision
}

// DrawKeys returns the table of keys, with the columns that the programs' compares examine.
func (s *State) DrawKeys() figure.Keys {
	var columns []figure.Column
	for _, target := range []kv.Target{kv.TargetCreate, kv.TargetMod, kv.TargetVersion, kv.TargetLease} {
		compared := s.Task.hasStatement(func(s Statement) bool {
			return slices.ContainsFunc(s.compares, func(p comparePattern) bool { return p.target == target })
		})
		if compared || (target == kv.TargetLease && s.Task.LeasesExpire()) {
			columns = append(columns, figure.Column(target.String()))
		}
	}

	if columns == nil {
		columns = []figure.Column{figure.ModColumn}
	}
	return figure.NewKeys(s.machine.Store(), s.Task.LeaseOwner, columns...)
}

// DrawHistory returns the revisions that exist in the state s, followed by a row for each of the steps from there.
func (s *State) DrawHistory(steps []*Step) figure.History {
	h := figure.History{Rows: figure.InitialRows(s.machine.Store(), s.Task.LeaseOwner)}
	for _, c := range s.Task.Clients {
		h.Clients = append(h.Clients, c.Name)
	}
	for _, step := range steps {
		h.Rows = append(h.Rows, step.Row())
	}
	return h
}
