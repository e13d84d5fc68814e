import type { ComponentChildren } from "preact";
import { Glyph, rareSigns, type Sign, usualSigns } from "../../shared/glyph";
import { memoized } from "../ui/memoized";
import { MemberShape } from "./member";

/** The legend of the stage. Unless all is set, it lists only the common glyphs. */
export const Legend = memoized(({ all }: { all: boolean }) => {
  return (
    <ul class={all ? "legend all-signs" : "legend"} aria-label="Legend">
      {usualSigns.map((sign) => (
        <SignItem key={sign.word} sign={sign} />
      ))}
      <Mark word="time-out">
        <circle class="timer-track" r="7" />
        <circle class="timer legend-timer" r="7" stroke-dasharray="28 44" transform="rotate(-90)" />
      </Mark>
      {all && (
        <>
          {rareSigns.map((sign) => (
            <SignItem key={sign.word} sign={sign} />
          ))}
          <EntryMarks />
          <MemberMarks />
        </>
      )}
    </ul>
  );
});

function SignItem({ sign: { word, drawn } }: { sign: Sign }) {
  return (
    <Mark word={word}>
      <Glyph message={{ ...drawn, term: 1 }} />
    </Mark>
  );
}

function Mark({ word, children }: { word: string; children: ComponentChildren }) {
  return (
    <li>
      <svg width="30" height="24" viewBox="-15 -12 30 24" aria-hidden="true">
        {children}
      </svg>
      {word}
    </li>
  );
}

function EntryMarks() {
  return (
    <>
      <Mark word="entry, not committed">
        <rect class="entry t1" x="-8" y="-8" width="16" height="15" rx="3" />
      </Mark>
      <Mark word="committed: on a majority">
        <rect class="entry committed t1" x="-8" y="-8" width="16" height="15" rx="3" />
      </Mark>
      <Mark word="durable: on disk">
        <rect class="entry t1" x="-8" y="-9" width="16" height="15" rx="3" />
        <path class="durable" d="M-7 9H7" />
      </Mark>
      <Mark word="snapshot: replaces older entries">
        <path class="sheet" d="M-7-8H4L8-4V8H-7z" />
      </Mark>
    </>
  );
}

function MemberMarks() {
  return (
    <>
      {(["leader", "candidate", "pre-candidate", "follower", "down"] as const).map((role) => (
        <Mark key={role} word={role === "down" ? "crashed" : role}>
          <g class={role}>
            <MemberShape of={{ role, kind: "voter" }} radius={9} />
          </g>
        </Mark>
      ))}
      <Mark word="learner: has no vote">
        <g class="follower">
          <MemberShape of={{ role: "follower", kind: "learner" }} radius={9} />
        </g>
      </Mark>
      <Mark word="dead: can't start again">
        <g class="down">
          <MemberShape of={{ role: "down", kind: "voter", fatalError: "for good" }} radius={9} />
        </g>
      </Mark>
    </>
  );
}
