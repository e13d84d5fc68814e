import { useLayoutEffect, useRef } from "preact/hooks";
import type { OpOutcome } from "../../engine/display";
import { meanings } from "../../engine/properties";
import type { Check as CheckResult, Frame, Verdict, VerdictResult } from "../../engine/types";
import type { Player } from "../../shared/playback/player";
import { TermLink } from "../../shared/term-link";
import { formatTime } from "../../shared/time";
import { highlightedViolation } from "../state/highlighted-violation";
import { closeOverlay, overlay } from "../state/overlay";
import { useTextFrame } from "../ui/frame-hooks";
import { Check, Cross, Question } from "../ui/icons";
import { Conflict } from "./conflict";
import { explainViolation, PropertyDefinition } from "./violation-banner";

/** The icon for each result of the linearizability check. */
const resultIcons: Record<VerdictResult, () => preact.JSX.Element> = {
  linearizable: Check,
  violation: Cross,
  undecided: Question,
};

/** A verdict as an icon and a label. “Undecided” never looks like a success. */
export function VerdictMark({ verdict }: { verdict: Pick<Verdict, "result"> }) {
  const Mark = resultIcons[verdict.result];
  return (
    <span class={`verdict-label ${verdict.result}`}>
      <Mark /> <TermLink term={verdict.result} />
    </span>
  );
}

/** Shows the checkers' verdict on the history up to the playhead. */
export function RunVerdict({ player }: { player: Player }) {
  return <VerdictSummary frame={useTextFrame(player, "time")} />;
}

const resultTitles: Record<VerdictResult, string> = {
  linearizable: "Linearizable so far",
  violation: "Violation",
  undecided: "Undecided",
};

/** The verdict, and what it makes of stale reads and unknown outcomes. Its title opens the list of all checks. */
export function VerdictSummary({ frame }: { frame: Frame }) {
  const { verdict } = frame;
  const Mark = resultIcons[verdict.result];
  const open = overlay.value === "verdict";
  const checked = !isVacuous(verdict);
  const ended = (frame.tracks?.ops ?? []).filter((op) => op.return <= frame.time);
  const has = (outcome: OpOutcome) =>
    verdict.result === "linearizable" && ended.some((op) => op.outcome === outcome);
  const hasAllowedStaleRead = has("stale") && ended.some((op) => op.outcome === "stale" && op.serializable);
  return (
    <div class={`verdict ${checked ? verdict.result : ""}`}>
      <button
        type="button"
        id="verdict-chip"
        title="Everything that was checked, and what it means"
        aria-expanded={open}
        onClick={() => {
          overlay.value = open ? "none" : "verdict";
        }}
      >
        {checked && <Mark />}
        {checked ? resultTitles[verdict.result] : "Nothing to check yet"}
        {verdict.cause && ` of ${verdict.cause.property}`}
        {verdict.excusedBy && " (excused)"}
      </button>
      {verdict.cause?.bars && !highlightedViolation.value && (
        <>
          <Conflict ops={verdict.cause.bars} />
          <p>
            Not <TermLink term="linearizable" />: {verdict.cause.text}
          </p>
        </>
      )}
      {checked && !verdict.cause?.bars && (
        <p>
          {verdict.reason ?? (
            <>
              <OperationCount verdict={verdict} /> checked.
            </>
          )}
        </p>
      )}
      {hasAllowedStaleRead && (
        <p>
          <b class="stale">A stale read</b> is no violation, because <code>--consistency=s</code> allows it.
        </p>
      )}
      {has("failed") && (
        <p>
          <b class="failed">A failed compare</b> is a correct response.
        </p>
      )}
      {has("unknown") && (
        <p>
          <b class="unknown">An unknown outcome</b> is checked both ways.
        </p>
      )}
      {frame.bug !== "" && <p>Injected bug: {frame.bug}</p>}
    </div>
  );
}

/** Whether `verdict` is "linearizable" for an empty history. The UI must not present that as a success. */
function isVacuous(verdict: Verdict): boolean {
  return verdict.operations === 0 && verdict.result === "linearizable";
}

/** Shows how many client operations were checked to reach `verdict`. */
function OperationCount({ verdict: { operations: n } }: { verdict: Verdict }) {
  if (n === 0) return <>no operation yet</>;
  return (
    <>
      {n} {n === 1 ? "operation" : "operations"}
    </>
  );
}

/** The popup with the result of every check, and a button that seeks to the violation. */
export function VerdictPanel({ player }: { player: Player }) {
  return overlay.value === "verdict" ? <AllChecks player={player} /> : null;
}

/**
 * The verdict popup's content: the overall result, the first violation, and the result for each property.
 */
function AllChecks({ player }: { player: Player }) {
  const { verdict } = useTextFrame(player, "time");
  const box = useRef<HTMLElement>(null);
  useLayoutEffect(() => box.current?.focus(), []); // at once, or a quick Escape would miss it
  const leave = () => {
    closeOverlay();
    document.getElementById("verdict-chip")?.focus();
  };
  return (
    <section
      class="panel popup verdict-panel"
      aria-label="Verdict"
      ref={box}
      tabIndex={-1}
      onKeyDown={(event) => {
        if (event.key === "Escape") leave();
      }}
    >
      <div class="bar">
        <h2>
          {!isVacuous(verdict) && (
            <>
              <VerdictMark verdict={verdict} /> ·{" "}
            </>
          )}
          <OperationCount verdict={verdict} />
        </h2>
        <div class="aside">
          <button type="button" class="round" aria-label="Close" onClick={leave}>
            <Cross />
          </button>
        </div>
      </div>
      {/* biome-ignore lint/a11y/noNoninteractiveTabindex: it scrolls, also by keyboard. */}
      <div class="popup-body" tabIndex={0}>
        {!isVacuous(verdict) && <p>{explainVerdict(verdict)}</p>}
        {verdict.excusedBy && (
          <p class="excuse">
            Excused: {verdict.excusedBy} No replicated system survives this, so later violations prove
            nothing.
          </p>
        )}
        <Violation player={player} />
        {verdict.crossCheck && (
          <p class={verdict.crossCheck.disagreed ? "disagreement" : "soft"}>{verdict.crossCheck.text}</p>
        )}
        <Checks checks={verdict.checks} />
      </div>
    </section>
  );
}

/** Returns the checker's reason for `verdict`, or else a general explanation of its result. */
function explainVerdict(verdict: Verdict): string {
  if (verdict.cause?.bars) return verdict.cause.text.join(" ");
  if (verdict.reason) return verdict.reason;
  switch (verdict.result) {
    case "linearizable":
      return "One order of all operations explains every response. Each operation took effect at one moment between its call and its response. Reads with --consistency=s may be stale, and are checked separately.";
    case "violation":
      return "No order of the operations explains what the clients saw.";
    default:
      return "The check is not complete, so this does not count as correct.";
  }
}

/**
 * Summarizes the run's first violation of a correctness property, if any, with a button that seeks to it.
 */
function Violation({ player }: { player: Player }) {
  const frame = useTextFrame(player, "time");
  const at = frame.tracks?.violation ?? -1;
  if (at < 0 && !frame.verdict.cause) return null;
  const { cause } = frame.verdict;
  return (
    <div class="violation-summary">
      <p>
        {cause ? (
          <>
            <b>{cause.property}</b> was violated at {formatTime(cause.time)}.{" "}
            <PropertyDefinition property={cause.property} />
          </>
        ) : (
          <>There is a violation later in this run, at {formatTime(at)}.</>
        )}
      </p>
      <button type="button" class="primary" onClick={() => void explainViolation(player)}>
        Show me
      </button>
    </div>
  );
}

/** Lists the result for each checked property, followed by the properties without one, grouped by the reason. */
function Checks({ checks }: { checks: readonly CheckResult[] }) {
  if (checks.length === 0) return null;
  const undecided = checks.filter((c) => c.result === "undecided");
  const namesWith = (reason?: string) => undecided.filter((c) => c.reason === reason).map((c) => c.name);
  return (
    <ul class="checks" aria-label="Checks">
      {checks
        .filter((c) => c.result !== "undecided")
        .map((check) => (
          <CheckItem key={check.name} check={check} />
        ))}
      {[...new Set(undecided.map((c) => c.reason))].map((reason) => (
        <li key={reason} class="unchecked">
          No verdict on {namesWith(reason).join(", ")}
          {reason && `: ${reason}`}.
        </li>
      ))}
    </ul>
  );
}

/** One checked property: its result, its name and its definition. */
function CheckItem({ check }: { check: CheckResult }) {
  const Mark = resultIcons[check.result];
  return (
    <li class={check.result}>
      <Mark />
      <span>
        <b>
          <TermLink term={check.name} />
        </b>
        <span class="visually-hidden"> {check.result}</span>
        {check.reason && <> {check.reason}.</>}
        {meanings[check.name] && (
          <span class="soft">
            {check.reason ? " The rule: " : " "}
            {meanings[check.name]}
          </span>
        )}
      </span>
    </li>
  );
}
