import { Fragment } from "preact";
import type { Failure, Figures, Lease } from "../engine/board";
import { RevisionsFigure } from "../shared/figure/revisions";
import { CodeText, Mismatch } from "../shared/figure/signs";

interface Props {
  /** The figures, or null until the node has started. */
  figures: Figures | null;
  onPick: (revision: number) => void;
}

/** The state of the store: its keys by revision, its leases, and why the last transaction failed. */
export function StoreState({ figures, onPick }: Props) {
  const { revisions, moreKeys, leases, moreLeases, failure } = figures ?? {};
  return (
    <div class="state">
      <section class="keys" aria-labelledby="keys">
        <div class="heading">
          <h2 id="keys">Keys</h2>
          {revisions?.keys && <p class="aside">Pick a revision to read the past</p>}
        </div>
        {revisions?.keys && <RevisionsFigure revisions={revisions} onPick={onPick} detailed />}
        {revisions && !revisions.keys && (
          <p class="empty">
            The store is empty at revision {revisions.current}. Each change creates a new revision, which will
            appear here.
          </p>
        )}
        {moreKeys && <p class="aside">{count(moreKeys, "more key")} not shown</p>}
      </section>
      <section class="leases" aria-labelledby="leases">
        <h2 id="leases">Leases</h2>
        {leases?.map((lease) => (
          <LeaseRow key={lease.id} lease={lease} />
        ))}
        {figures && !leases && <p class="aside">None. When a lease expires, its keys are deleted.</p>}
        {moreLeases && <p class="aside">{count(moreLeases, "more lease")} not shown</p>}
      </section>
      {failure && <WhyFailed failure={failure} />}
    </div>
  );
}

const count = (n: number, noun: string) => `${n.toLocaleString("en")} ${noun}${n === 1 ? "" : "s"}`;

function LeaseRow({ lease: { id, time, keys = [], moreKeys } }: { lease: Lease }) {
  const { ttl, remaining } = time;
  return (
    <div class="lease">
      <p>
        <code>{id}</code> {keys.length === 0 ? "without keys" : "for "}
        {keys.length > 0 && <span class="wide">the {keys.length > 1 ? "keys" : "key"} </span>}
        {keys.map((key, i) => (
          <Fragment key={i}>
            {i > 0 && (moreKeys ? ", " : " and ")}
            <b>{key}</b>
          </Fragment>
        ))}
        {moreKeys && ` and ${moreKeys.toLocaleString("en")} more`}
      </p>
      {/* A node that has just started gives every lease a little more than its TTL. */}
      <b class="time">{remaining > ttl ? `${remaining} s left` : `${remaining} of ${ttl} s left`}</b>
      <svg aria-hidden="true">
        <rect width={`${100 * Math.min(1, remaining / ttl)}%`} height="100%" />
      </svg>
    </div>
  );
}

function WhyFailed({ failure: { comparison, outcome, text } }: { failure: Failure }) {
  return (
    <section class="why" aria-labelledby="why">
      <h2 id="why">Why the last transaction failed</h2>
      <div>
        {comparison && <Mismatch comparison={{ ...comparison, subject: "" }} footer={outcome} />}
        <p>
          {text.map((phrase, i) =>
            phrase.code ? (
              <code key={i}>
                <CodeText code={phrase.text} />
              </code>
            ) : (
              phrase.text
            ),
          )}
        </p>
      </div>
    </section>
  );
}
