package raft

import (
	"encoding/binary"
	"errors"
	"slices"

	"github.com/castaway-kv/castaway/internal/say"
	"github.com/castaway-kv/castaway/internal/wire"
)

// Configuration lists the members of a cluster. All lists are in ascending order.
type Configuration struct {
	// Voters decide elections and commits by majority.
	Voters []ID
	// Outgoing lists the previous voters while a joint configuration is in force. Decisions
	// then need a majority of both lists (§6, thesis §4.3). It is empty otherwise.
	Outgoing []ID
	// Learners receive entries but have no vote (thesis §4.2.1).
	Learners []ID
	// Promoting lists the learners that become voters once they have caught up with the leader.
	Promoting []ID
	// Demoting lists the outgoing voters that become learners when the joint configuration ends.
	Demoting []ID
	// Removing lists the voters that leave the cluster in the same step in which the learners in
	// Promoting become voters. Until then they vote.
	Removing []ID
}

// lists returns pointers to c's member lists (Voters, Outgoing and so on), in encoding order.
func (c *Configuration) lists() [6]*[]ID {
	return [6]*[]ID{&c.Voters, &c.Outgoing, &c.Learners, &c.Promoting, &c.Demoting, &c.Removing}
}

// Joint reports whether c is a joint configuration, in which a quorum needs majorities of both old and new voters.
func (c Configuration) Joint() bool { return len(c.Outgoing) > 0 }

// IsVoter reports whether id is in Voters or Outgoing.
func (c Configuration) IsVoter(id ID) bool {
	return containsID(c.Voters, id) || containsID(c.Outgoing, id)
}

// IsMember reports whether id is a voter or a learner.
func (c Configuration) IsMember(id ID) bool { return c.IsVoter(id) || containsID(c.Learners, id) }

// Members returns all voters and learners in ascending order.
func (c Configuration) Members() []ID { return union(c.Voters, c.Outgoing, c.Learners) }

// Equal reports whether two configurations are the same.
func (c Configuration) Equal(d Configuration) bool {
	for i, list := range c.lists() {
		if !slices.Equal(*list, *d.lists()[i]) {
			return false
		}
	}
	return true
}

func (c Configuration) String() string {
	text := "voters " + say.List("%v", c.Voters)
	labels := [...]string{"and", "learners", "promoting", "demoting", "removing"}
	lists := c.lists()
	for i, list := range lists[1:] {
		if len(*list) > 0 {
			text += " " + labels[i] + " " + say.List("%v", *list)
		}
	}
	return text
}

// Validate returns an error that names the first problem with the configuration.
func (c Configuration) Validate() error {
	for _, list := range c.lists() {
		for i, id := range *list {
			outOfOrder := i > 0 && id <= (*list)[i-1]
			if id == 0 || outOfOrder {
				return say.Errorf("raft: %v: expected different IDs above 0 in ascending order", say.List("%v", *list))
			}
		}
	}

	switch {
	case len(c.Voters) == 0:
		return errors.New("raft: a configuration needs a voter")
	case slices.ContainsFunc(c.Learners, c.IsVoter):
		return say.Errorf("raft: a member can't be voter and learner at once: %v", c)
	}

	for _, id := range c.Promoting {
		if !containsID(c.Learners, id) {
			return say.Errorf("raft: member %d can't be promoted: it is not a learner", id)
		}
	}
	for _, id := range c.Demoting {
		if !containsID(c.Outgoing, id) || containsID(c.Voters, id) {
			return say.Errorf("raft: member %d can't be demoted: it is not an outgoing voter", id)
		}
	}

	if len(c.Removing) > 0 && (c.Joint() || len(c.Promoting) == 0) {
		return say.Errorf("raft: removing %v must wait for a learner to be promoted: %v", say.List("%v", c.Removing), c)
	}
	for _, id := range c.Removing {
		if !containsID(c.Voters, id) {
			return say.Errorf("raft: member %d can't be removed: it is not a voter", id)
		}
	}
	return nil
}

// Encode returns the configuration as the data of an entry. Removing is omitted if it is empty.
func (c Configuration) Encode() string {
	var b []byte
	for _, list := range c.lists() {
		if list == &c.Removing && len(c.Removing) == 0 {
			continue
		}
		b = binary.AppendUvarint(b, uint64(len(*list)))
		for _, id := range *list {
			b = binary.AppendUvarint(b, uint64(id))
		}
	}
	return string(b)
}

// DecodeConfiguration decodes the result of Encode.
func DecodeConfiguration(data string) (Configuration, error) {
	var c Configuration
	r := wire.NewReader([]byte(data), ErrMalformed)
	for _, list := range c.lists() {
		if list == &c.Removing && r.Remaining() == 0 {
			continue // Encode omits this list if it is empty
		}
		n := r.Uvarint()
		if list == &c.Removing && n == 0 {
			r.Fail("an empty list that should be omitted")
		}
		for ; n > 0 && r.Err() == nil; n-- {
			*list = append(*list, ID(r.Uvarint()))
		}
	}

	if err := r.End(); err != nil {
		return Configuration{}, err
	}
	return c, c.Validate()
}

// validate returns an error if a ConfigChange entry does not contain a valid configuration.
func (e *Entry) validate() error {
	if e.Kind != ConfigChange {
		return nil
	}
	_, err := DecodeConfiguration(e.Data)
	return err
}

// containsID reports whether an ascending list contains id. Lists are short.
func containsID(list []ID, id ID) bool {
	for _, x := range list {
		if x >= id {
			return x == id
		}
	}
	return false
}

// union returns the IDs that are in any of the lists, in ascending order.
func union(lists ...[]ID) []ID {
	all := slices.Concat(lists...)
	slices.Sort(all)
	return slices.Compact(all)
}

// insertID adds id to an ascending list.
func insertID(list []ID, id ID) []ID {
	i, _ := slices.BinarySearch(list, id)
	return slices.Insert(list, i, id)
}

// without returns the elements of list that are not in excludedIDs.
func without(list, excludedIDs []ID) []ID {
	return slices.DeleteFunc(slices.Clone(list), func(id ID) bool { return containsID(excludedIDs, id) })
}
