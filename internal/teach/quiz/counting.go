package quiz

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
)

func quorum(voters int) int { return voters/2 + 1 }

func quorumQuestion(rng *rand.Rand) *Question {
	q := &Question{Text: "Which of these clusters can still elect a leader?", Multiple: true}
	// Take four of the sizes 2 to 7, each with about half of its members down.
	for _, i := range slices.Sorted(slices.Values(rng.Perm(6)[:4])) {
		n := i + 2
		down := max(1, n/2-1+rng.IntN(3))
		if down >= n {
			return nil
		}
		q.offer(n-down >= quorum(n), "%d members, %d down", n, down)
		q.explain("A quorum of %d is %d, with %d running.", n, quorum(n), n-down)
	}
	return q.ifMixed()
}

func learnersQuestion(rng *rand.Rand) *Question {
	voters := 2 + rng.IntN(6)
	learners := rng.IntN(3)
	q := &Question{Text: fmt.Sprintf("A cluster has %d voters and %s. How many voters can crash before it stops "+
		"committing?", voters, []string{"no learner", "one learner", "two learners"}[learners])}
	for n := range 5 {
		q.offer(n == voters-quorum(voters), "%s", []string{"None", "One", "Two", "Three", "Four"}[n])
	}
	q.explain("A quorum of %d voters is %d, which leaves %d to spare. Learners don't count.",
		voters, quorum(voters), voters-quorum(voters))
	return q
}

func partitionQuestion(rng *rand.Rand) *Question {
	n := 4 + rng.IntN(3)
	groups := make([][]string, 2+rng.IntN(2))
	for i := range n {
		k := rng.IntN(len(groups)) * min(i, 1) // S1 is in the first group
		groups[k] = append(groups[k], fmt.Sprint("S", i+1))
	}

	q := &Question{Text: fmt.Sprintf("S1 leads a cluster of %d. Then a partition splits it into these groups. "+
		"Which can commit writes a few seconds later?", n)}
	for _, group := range groups {
		if len(group) == 0 {
			return nil
		}
		q.offer(len(group) >= quorum(n), "%s", strings.Join(group, ", "))
	}
	// This choice is correct if none of the others is.
	q.offer(q.answer() == "", "None of them")
	q.explain("A group needs a quorum of the whole cluster, which is %d of %d. With one, it can elect a leader "+
		"if it has none. Without one, having the old leader does not help.", quorum(n), n)
	return q
}

func votesQuestion(rng *rand.Rand) *Question {
	// There are five or seven members, two or three of which are candidates.
	n := 5 + 2*rng.IntN(2)
	candidates := slices.Sorted(slices.Values(rng.Perm(n)[:2+rng.IntN(2)]))
	q := &Question{Text: fmt.Sprintf("This is an election in a cluster of %d. Who leads the term?", n)}

	votes := map[int]int{}
	for i := range n {
		choice := candidates[rng.IntN(len(candidates))]
		switch {
		case slices.Contains(candidates, i):
			q.Lines = append(q.Lines, fmt.Sprintf("S%d is a candidate", i+1))
			votes[i]++
		case rng.IntN(4) == 0:
			q.Lines = append(q.Lines, fmt.Sprintf("S%d is down", i+1))
		default:
			q.Lines = append(q.Lines, fmt.Sprintf("S%d votes for S%d", i+1, choice+1))
			votes[choice]++
		}
	}

	var counts []string
	for _, c := range candidates {
		q.offer(votes[c] >= quorum(n), "S%d", c+1)
		counts = append(counts, fmt.Sprintf("S%d has %d", c+1, votes[c]))
	}
	// This choice is correct if none of the others is.
	q.offer(q.answer() == "", "Nobody")
	q.explain("The winner needs %d votes, a majority of all %d members. Having the most votes is not enough. "+
		"Each candidate votes for itself, so %s.", quorum(n), n, strings.Join(counts, ", "))
	return q
}

func preVoteQuestion(rng *rand.Rand) *Question {
	term := 2 + rng.IntN(6)
	timeouts := 2 + rng.IntN(4)
	preVote := rng.IntN(2) == 0
	q := &Question{Text: fmt.Sprintf("A cluster %s pre-vote is in term %d. A follower is isolated, times out %d "+
		"times, and is then reconnected. What happens to it?",
		map[bool]string{true: "with", false: "without"}[preVote], term, timeouts)}
	q.offer(preVote, "It is still in term %d, and the leader stays", term)
	q.offer(false, "It is in term %d, and the leader steps down", term+1)
	q.offer(false, "It is in term %d, and the leader stays", term+timeouts)
	q.offer(!preVote, "It is in term %d, and the leader steps down", term+timeouts)
	rng.Shuffle(len(q.Choices), func(i, j int) { q.Choices[i], q.Choices[j] = q.Choices[j], q.Choices[i] })
	q.explain("Without pre-vote, each timeout raises the term, and a leader steps down when it sees a higher one. " +
		"With pre-vote, a member raises its term only if a quorum would vote for it.")
	return q
}
