package raft_test

import (
	"fmt"
	"time"

	"github.com/castaway-kv/castaway/raft"
)

// optionSets are the options a transcript may name. All but "figure2" have the empty first entry of §8.
var optionSets = map[string]raft.Options{
	"figure2": raft.PaperOptions(), "paper": anyOptions(0b1000000), "etcd": raft.EtcdOptions(), "lease": leaseOptions(0b1011111), "empty": anyOptions(0b1100000),
	"stop-and-wait": anyOptions(0b11000000),
}

// bounds maps the limits of a "cluster" line to the fields of Config.
var bounds = map[string]func(c *raft.Config) *int{
	"entries":     func(c *raft.Config) *int { return &c.MaxEntries },
	"message":     func(c *raft.Config) *int { return &c.MaxMessageBytes },
	"window":      func(c *raft.Config) *int { return &c.MaxInflight },
	"bytes":       func(c *raft.Config) *int { return &c.MaxInflightBytes },
	"uncommitted": func(c *raft.Config) *int { return &c.MaxUncommittedBytes },
	"chunk":       func(c *raft.Config) *int { return &c.MaxChunk },
	"keep":        func(c *raft.Config) *int { return &c.KeepEntries },
	"max-keep":    func(c *raft.Config) *int { return &c.MaxKeepEntries },
}

func (s *script) cluster(args []string) error {
	if len(args)%2 != 0 {
		return fmt.Errorf("want a number of members, named options, and pairs")
	}
	config := testConfig(optionSets[args[1]])
	config.ElectionTimeout = func(id raft.ID, _ raft.Term, attempt int) time.Duration {
		return (100 + 10*time.Duration(id) + time.Duration(attempt)) * time.Millisecond
	}

	members := atoi(args[0])
	voters := members
	for i := 2; i < len(args); i += 2 {
		value := args[i+1]
		switch args[i] {
		case "voters":
			voters = atoi(value)
		case "drift":
			config.ClockDrift = int64(atoi(value))
		case "rule":
			if !s.standardRules {
				replacements[value](&config.Rules)
			}
		default:
			bound := bounds[args[i]]
			if bound == nil {
				return fmt.Errorf("unknown %s", args[i])
			}
			*bound(&config) = atoi(value)
		}
	}

	s.c = newCluster(members, voters, config)
	s.c.onStep = s.printStep
	s.reported = map[string]bool{}
	return nil
}
