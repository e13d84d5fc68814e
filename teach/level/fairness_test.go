package level_test

import (
	"fmt"
	"math/rand/v2"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/castaway-kv/castaway/internal/testutil/depth"
	. "github.com/castaway-kv/castaway/teach/level"
	"github.com/castaway-kv/castaway/teach/raftplay"
)

// The usual attacks on each rule win, and the page never tells the learner to turn back on the way.
func TestTextbookAttacks(t *testing.T) {
	for _, line := range []string{
		"1: write Ann pizza S1; write Bob sushi S2; read Ann S1",
		"2: write Ann sushi S1; cut S1; read Bob S3",
		"2: cut S1; write Ann sushi S1; join S1; read Bob S3",
		"2: crash S2; crash S3; write Ann sushi S1; crash S1; restart S2; restart S3; read Bob S3",
		"2: crash S1; restart S1; write Ann sushi S3; crash S3; read Bob S2",
		"3: ask S2; write Ann pizza S2; ask S3; read Bob S3",
		"3: ask S3; ask S2; write Ann pizza S3; read Bob S2",
		"4: crash S5; crash S1; write Ann pizza S2",
		"5: ask S1; write Ann pizza S1; reboot S2; ask S3; read Bob S3",
		"5: ask S3; wait; reboot S2; ask S1; write Ann pizza S1; read Bob S3",
		"6: write Ann sushi S1; wait; crash S1; join S3; ask S3; read Bob S3",
		"6: write Ann sushi S1; cut S1; join S3; ask S3; read Bob S3",
		"6: join S3; cut S3; write Ann sushi S1; crash S1; join S3; ask S3; read Bob S3",
		"7: join S3; write Ann sushi S1; read Bob S1; read Bob S3",
		"7: write Ann sushi S1; write Ann tea S1; join S3; read Bob S3",
		"8: ask S1; wait; crash S1; restart S3; ask S3; read Bob S3",
		"9: write Ann sushi S1; read Bob S2",
		"9: cut S3; write Ann sushi S1; read Bob S3",
		"9: cut S1; write Ann sushi S1; ask S2; write Ann sushi S2; read Bob S1",
		"12: cut S3; ask S3; ask S3; ask S3; join S3; write Ann pizza S1",
		"14: ask S2; split S2; ask S3; split S4; write Ann pizza S3; ask S4; read Bob S4",
		"14: split S1; split S2; ask S3; write Ann pizza S3; read Bob S1",
		// Lost elections shift the terms, so that a candidate needs a second attempt.
		"6: cut S2; ask S2; join S2; ask S1; write Ann sushi S1; crash S1; join S3; ask S3; read Bob S3",
		"8: ask S2; ask S1; crash S1; restart S3; ask S3; ask S3; read Bob S3",
		"8: ask S2; ask S2; ask S2; ask S1; crash S1; restart S3; ask S3; ask S3; read Bob S3",
		// Faults have to be repaired first.
		"2: crash S2; crash S1; restart S1; restart S2; cut S3; write Ann sushi S3; read Bob S2",
		"7: cut S1; ask S2; join S1; ask S1; join S3; write Ann sushi S1; read Bob S3",
		"8: crash S2; restart S2; ask S1; crash S1; restart S3; ask S3; read Bob S3",
	} {
		lesson, attack, _ := strings.Cut(line, ": ")
		dare := dareOf(t, lesson)
		moves := strings.Split(attack, "; ")
		for i, move := range moves {
			v := dare.view(t, Query{Moves: moves[:i], WantsHint: true})
			if !slices.Contains(v.Offers, move) || v.Hint.Undo > 0 || v.Later+v.DeadEnd != "" {
				t.Errorf("%s: before move %d: %q, %+v %s", line, i+1, v.Offers, v.Hint, v.Later+v.DeadEnd)
			}
		}
		if v := dare.view(t, Query{Moves: moves}); v.Win == nil {
			t.Errorf("%s does not win: %v", line, v.Story)
		}
	}
}

func TestLaterProblems(t *testing.T) {
	for _, test := range []struct{ lesson, moves, want string }{
		{"2", "crash S2; crash S3; read Bob S1", "lesson 9"},
		{"5", "ask S1; write Ann pizza S1; ask S3; ask S3", "lesson 6"},
	} {
		v := dareOf(t, test.lesson).view(t, Query{Moves: strings.Split(test.moves, "; ")})
		if !strings.Contains(v.Later, test.want) {
			t.Errorf("%v: got %q", test, v.Later)
		}
	}
}

// A replay is about the fix that the learner has chosen, so it never points to a later lesson.
func TestReplaysStayInTheirLesson(t *testing.T) {
	detours := map[string][]string{
		"02-lost-write":   {"crash S2", "crash S3", "read Bob S1"},
		"06-wrong-winner": {"cut S1", "read Bob S1"},
	}
	forEachLesson(t, func(t *testing.T, name string, runs []run) {
		attacks := [][]string{detours[name]}
		for _, r := range runs {
			attacks = append(attacks, r.Attack)
		}

		for _, fix := range runs[1:] {
			for _, attack := range attacks {
				moves := append(slices.Clip(attack), "retry")
				for i := range moves {
					v := fix.view(t, Query{Moves: moves[:i+1], IsReplay: true})
					if v.Later != "" {
						t.Errorf("%s: after %q: %s", fix.title, moves[:i+1], v.Later)
					}

					// The summary of lesson 8 explains empty entries, but only after its replays.
					story := fmt.Sprint(v.Story[i])
					isExplained := name >= "09" || strings.Contains(fix.title, "empty")
					if strings.Contains(story, "empty") && !isExplained {
						t.Errorf("%s: after %q, an empty entry is not explained: %s", fix.title, moves[:i+1], story)
					}
				}
			}
		}
	})
}

// Under the right fix, a replayed read avoids a leader that is cut off, whose silence only lesson 9 explains.
func TestReplayedReadAvoidsCutOffLeader(t *testing.T) {
	remedy := runsOfLesson(t, "6")[1]
	moves := strings.Split("write Ann sushi S1; cut S1; join S3; ask S3; read Bob S3", "; ")
	story := fmt.Sprint(remedy.view(t, Query{Moves: moves, IsReplay: true}).Story)
	if decisionsOfLesson["09"].MatchString(story) {
		t.Error(story)
	}
}

// No step of an attack that the lessons show, under any of their rules, is a wall of text.
func TestStepsAreShort(t *testing.T) {
	const maxWords = 65
	forEachLesson(t, func(t *testing.T, _ string, runs []run) {
		for _, r := range runs {
			for _, rival := range runs {
				// A win by an outage has the retry in its last step. Otherwise, the retry is a step of its own.
				won := r.view(t, Query{Moves: rival.Attack})
				retried := r.view(t, Query{Moves: append(slices.Clip(rival.Attack), "retry")})
				for _, step := range slices.Concat(won.Story, retried.Story) {
					words := 0
					for _, note := range step.Notes {
						words += len(strings.Fields(note.Text))
					}
					if words > maxWords {
						t.Errorf("%s: a step has %d words: %v", r.title, words, step)
					}
				}
			}
		}
	})
}

// A write that is committed twice is pointed out, and only a client without an OK repeats its write.
func TestDuplicates(t *testing.T) {
	runs := runsOfLesson(t, "8")
	remedy := runs[1]
	withNoOps := runs[3]
	retried := Query{Moves: []string{"ask S1", "write Ann sushi S1"}, IsReplay: true}

	if got := remedy.view(t, retried).Duplicate; !strings.HasPrefix(got, "#1 and #2 are the same sushi") {
		t.Errorf("%s: got %q", remedy.title, got)
	}
	if got := withNoOps.view(t, retried).Duplicate; got != "" {
		t.Errorf("%s: got %q", withNoOps.title, got)
	}
}

// The story explains what learners have failed to predict.
func TestSurprisesAreExplained(t *testing.T) {
	for _, test := range []struct{ lesson, moves, want string }{
		{"2", "cut S1; write Ann sushi S1; join S1", "S1 keeps sushi for now"},
		{"5", "ask S1; reboot S2; ask S3", "S1 has won the same term and is still a leader"},
		{"5", "ask S1; ask S3; ask S3; write Ann pizza S1", "S1 isn’t the leader, so Ann goes to S3"},
		{"7", "join S3; ask S3", "S1 and S2 store cola"},
		{"8", "restart S3; ask S3; read Bob S3", "has committed its log without sushi"},
		{"8", "ask S1; wait", "S2 hears that sushi is committed"},
		{"9", "cut S1; ask S2", "S1 has missed that election and is still a leader"},
	} {
		v := dareOf(t, test.lesson).view(t, Query{Moves: strings.Split(test.moves, "; ")})
		if story := fmt.Sprint(v.Story); !strings.Contains(story, test.want) {
			t.Errorf("%v: got %s", test, story)
		}
	}
}

// The attack that breaks a wrong fix is told differently under the remedy, which serves everybody in the end.
func TestRemedyFacesRivals(t *testing.T) {
	forEachLesson(t, func(t *testing.T, _ string, runs []run) {
		remedy := runs[slices.IndexFunc(runs, func(r run) bool { return r.Attack == nil })]
		for _, rival := range slices.DeleteFunc(runs, func(r run) bool { return r.Attack == nil }) {
			broken := rival.view(t, Query{Moves: rival.Attack})
			held := remedy.view(t, Query{Moves: append(slices.Clip(rival.Attack), "retry")})
			if fmt.Sprint(broken.Story) == fmt.Sprint(held.Story[:len(rival.Attack)]) || held.NeedsRetry || isHarmed(held) {
				t.Errorf("%s: %v", rival.title, held.Story)
			}
		}
	})
}

func isHarmed(v *View) bool {
	return slices.ContainsFunc(v.Turn.Still().Cluster.Clients, func(c raftplay.Client) bool {
		return slices.ContainsFunc(c.Requests, func(r raftplay.Request) bool { return r.Tone == raftplay.ToneHarm })
	})
}

// decisionsOfLesson matches the sentences in which the rule of a lesson decides.
var decisionsOfLesson = map[string]*regexp.Regexp{
	"06": regexp.MustCompile(`has missed a write|logs? (is|are) (newer|longer)`),
	"08": regexp.MustCompile(`doesn’t count those copies|appends an empty one`),
	"09": regexp.MustCompile(`hears from too few`),
}

// In random games, nothing that matters happens silently. With -v, it prints how often a later lesson interferes.
func TestRandomGamesAreFair(t *testing.T) {
	forEachLesson(t, func(t *testing.T, name string, runs []run) {
		for _, r := range runs {
			rng := rand.New(rand.NewPCG(9, 9))
			later := 0
			total := 0
			for range depth.Count(1, 30) {
				moves, _ := r.wander(t, rng, 8)
				for i := range moves {
					before := r.view(t, Query{Moves: moves[:i]})
					v := r.view(t, Query{Moves: moves[:i+1]})
					if problem := r.findUnfairness(t, name, moves[:i+1], before, v); problem != "" {
						t.Fatalf("%s: after %q, %s: %v", r.title, moves[:i+1], problem, v.Story[i])
					}
					total++
					if v.Later != "" {
						later++
					}
				}
			}
			t.Logf("%s: %d of %d moves: %s", name, later, total, r.title)
		}
	})
}

func (r run) findUnfairness(t *testing.T, lesson string, moves []string, before, v *View) string {
	story := fmt.Sprint(v.Story[len(moves)-1])
	for later, decision := range decisionsOfLesson {
		if later > lesson && decision.MatchString(story) && v.Later == "" && v.Win == nil {
			return "the rule of lesson " + later + " decides silently"
		}
	}

	members := v.Turn.Still().Cluster.Members
	for i, m := range members {
		old := before.Turn.Still().Cluster.Members[i]
		hasChanged := !reflect.DeepEqual(m.Pair, old.Pair) && slices.Contains(r.Topics, raftplay.Commits)
		if hasChanged && !strings.Contains(story, m.Name) {
			return m.Name + " changes its plan silently"
		}
	}

	switch {
	case v.Win == nil && isHarmed(v) && v.DeadEnd == "":
		return "a wrong answer does not win"
	case v.Win == nil || v.Win.Unserved == "" || slices.Contains(r.Features, NoRetry):
	case !strings.Contains(story, "another try"):
		return "the retry is not told"
	case !r.view(t, Query{Moves: append(slices.Clip(moves), "retry", "retry", "retry")}).NeedsRetry:
		return "more patience would have served the client"
	}
	return ""
}
