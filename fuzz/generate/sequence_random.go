package generate

import (
	"slices"

	"github.com/castaway-kv/castaway/raftsim/unit"
)

// randomSequences builds sequences from a few random triggers and injections. It draws only a
// few kinds, so that they meet.
func randomSequences(p *Profile, draw Source) (list []sequence) {
	var some []trigger
	for range 1 + draw("triggers", 3) {
		some = append(some, triggers[draw("trigger", len(triggers))])
	}
	var injections []injection
	for range 1 + draw("injections", 4) {
		injections = append(injections, randomInjection(p, draw))
	}
	for range 1 + draw("sequences", 3) {
		s := sequence{repeats: draw("repeats", 8)}
		for range 1 + draw("steps", 3) {
			s.steps = append(s.steps, step{
				when: some[draw("trigger", len(some))], member: memberFilter(draw("member", int(firstPair)+1)), skip: draw("skip", 2) * draw("skipped", 12),
				within: randomDelay(draw), do: []injection{injections[draw("injection", len(injections))]},
			})
			if draw.oneInThree("two injections") {
				step := &s.steps[len(s.steps)-1]
				step.do = append(step.do, injections[draw("injection", len(injections))])
			}
		}
		list = append(list, s)
	}
	return list
}

// randomDelay draws a limit for a delay: none, some milliseconds, or long.
func randomDelay(draw Source) unit.Time {
	return []unit.Time{0, 2 * ms, 20 * ms, longest}[draw("span", 4)]
}

func randomMember(draw Source) selector { return selector(draw("who", int(anyOther)+1)) }

// randomInjection draws one of the injections that the profile allows.
func randomInjection(p *Profile, draw Source) injection {
	x, y, limit := randomMember(draw), randomMember(draw), randomDelay(draw)
	all := []struct {
		needs feature
		do    injection
	}{
		{crashes, crash(x, limit)},
		{crashes, crash(x, limit)},
		{crashes, crashOnly(x)},
		{crashes, restartAll},
		{kills, kill(x, limit)},
		{pauses, pause(x, limit)},
		{timeouts, timeOut(x)},
		{timeouts, timeOut(x)},
		{transfers, transferTo(x)},
		{cuts, cutOff(x)},
		{cuts, partition(x)},
		{partial, cutBetween(x, y)},
		{partial, cutFromSome(x)},
		{cuts, healAll},
		{cuts, healAll},
		{slowDisks, slowDisk(x, longest)},
		{failedSyncs, failSync(x, limit)},
		{lostSyncs, loseSync(x, limit)},
		{damage, damageDisk(x, limit)},
		{wipes, wipe(x)},
		{clocks, skewClock(x)},
		{heldMessages, delay(limit)},
		{heldMessages, duplicate(limit)},
		{heldMessages, drop},
		{heldMessages, hold},
		{heldMessages, release},
		{changes, add},
		{changes, addTwo},
		{changes, remove(x)},
		{changes, replace(x)},
		{registers, readAt(x)},
		{registers, writeAt(x)},
		{clientPauses, pauseClient(longest)},
	}
	for {
		if s := &all[draw("injection", len(all))]; slices.Contains(p.features, s.needs) {
			return s.do
		}
	}
}
