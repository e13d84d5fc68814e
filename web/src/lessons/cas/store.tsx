import { useEffect, useLayoutEffect, useRef, useState } from "preact/hooks";
import type { Figure, Key, Revision } from "../../engine/exercise";
import { prefersReducedMotion } from "../../shared/motion";
import { KeyPicture, Slices } from "./pictures";

/** A lease that runs out does so in this many ticks of 200 ms, and one that is kept alive is reset after as many. */
const ticksPerCycle = 10;

/** The strip of revisions, and the keys: now, or at the revision that has been tapped. */
export function Store({ figure }: { figure: Figure }) {
  const { people, expired } = figure;
  const [tapped, setTapped] = useState(0);
  const readAt = figure.revisions?.find((r) => r.number === tapped);
  const ticks = useTicks(people.some((p) => p.ttl));

  // Until the time has run out, the store is as it was before the expiry.
  const isRunningOut = !!expired && ticks < ticksPerCycle && !prefersReducedMotion;
  const all = figure.revisions ?? [];
  const revisions = isRunningOut ? all.slice(0, -1) : all;
  const keys = (readAt ?? (isRunningOut ? revisions.at(-1) : figure))?.keys ?? [];

  const timerOf = (key: Key) => {
    const hasExpired =
      expired && all.at(-2)?.keys?.some((k) => k.key === key.key && k.leaseOwner === expired);
    const ttl = people.find((p) => p.name === (hasExpired ? expired : key.leaseOwner))?.ttl;
    if (!ttl || readAt) return null;
    // A client sends a keep-alive after a third of the TTL.
    const used = hasExpired ? (isRunningOut ? ticks : ticksPerCycle) : (ticks % ticksPerCycle) / 3;
    return <Timer ttl={ttl} share={1 - used / ticksPerCycle} isKeptAlive={!hasExpired} />;
  };

  return (
    <>
      <RevisionStrip
        revisions={revisions}
        readAt={readAt}
        onTap={(r) => setTapped(r === readAt ? 0 : r.number)}
      />
      {/* biome-ignore lint/a11y/noNoninteractiveTabindex: it can scroll. */}
      <section class={`c-store${readAt ? " past" : ""}`} aria-label="The store" tabIndex={0}>
        <small>The store{readAt && ` at #${readAt.number}`}</small>
        <div class="c-keys" aria-live={readAt ? "polite" : "off"}>
          {readAt?.isCompacted && <p>This revision has been cleared and can’t be read.</p>}
          {keys.map((key) => (
            <div key={key.key} class={`c-key${key.exists ? "" : " missing"}`}>
              <KeyPicture pair={key} />
              <p>
                <small>{key.key}</small> <b>{key.exists ? key.value : "no key"}</b>
                {key.fields?.length === 1 && <small>{key.fields[0]}</small>}
              </p>
              {key.fields && key.fields.length > 1 && (
                <p>
                  {key.fields.map((field) => (
                    <small key={field}>{field} </small>
                  ))}
                </p>
              )}
              {key.picture === "slices" && <Slices pair={key} figure={figure} readAt={readAt} />}
              {timerOf(key)}
            </div>
          ))}
        </div>
      </section>
    </>
  );
}

function useTicks(isRunning: boolean): number {
  const [ticks, setTicks] = useState(0);
  useEffect(() => {
    if (!isRunning || prefersReducedMotion) return;
    const timer = setInterval(() => setTicks((n) => n + 1), 200);
    return () => clearInterval(timer);
  }, [isRunning]);
  return ticks;
}

/** The time that a lease has left, as a share of its TTL. */
function Timer({ ttl, share, isKeptAlive }: { ttl: number; share: number; isKeptAlive: boolean }) {
  const label = `A ${ttl}-second lease that is ${isKeptAlive ? "being kept alive" : "running out"}`;
  return (
    <svg
      class={`c-timer ${isKeptAlive ? "good" : "warn"}`}
      viewBox="-22 -22 44 44"
      role="img"
      aria-label={label}
    >
      <circle r="19" />
      <circle r="19" pathLength="1" stroke-dasharray={`${share} 1`} transform="rotate(-90)" />
      <text y="4.5">{Math.round(ttl * share)} s</text>
    </svg>
  );
}

function RevisionStrip(props: {
  revisions: Revision[];
  readAt: Revision | undefined;
  onTap: (revision: Revision) => void;
}) {
  const list = useRef<HTMLOListElement>(null);
  useLayoutEffect(() => void list.current?.scrollTo(list.current.scrollWidth, 0), [props.revisions.length]);
  return (
    <ol class="c-revisions" aria-label="The store’s changes" ref={list}>
      {props.revisions.map((r) => (
        <li key={r.number}>
          <button
            type="button"
            class={r.isCompacted ? "compacted" : r.isLost ? "lost" : ""}
            title={`Read the store at #${r.number}`}
            aria-pressed={r === props.readAt}
            onClick={() => props.onTap(r)}
          >
            <small>#{r.number}</small> {r.isCompacted ? "cleared" : r.label}
          </button>
        </li>
      ))}
    </ol>
  );
}
