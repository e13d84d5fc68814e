import type { Member } from "../../engine/display";
import type { Lease, Watcher } from "../../engine/types";
import { px } from "../../shared/geometry";
import { formatDuration } from "../../shared/time";

/** Lists `leases`, each with the time left until it expires unless it is renewed. */
export function Leases({ leases }: { leases: Lease[] }) {
  if (leases.length === 0) return <p class="empty">No leases.</p>;
  return (
    // biome-ignore lint/a11y/noNoninteractiveTabindex: scrollable regions must be focusable.
    <section class="scroll" tabIndex={0} aria-label="Leases">
      <table class="plain leases">
        <thead>
          <tr>
            <th scope="col">lease</th>
            <th scope="col">remaining</th>
            <th scope="col">keys</th>
          </tr>
        </thead>
        <tbody>
          {leases.map((lease) => (
            <tr key={lease.id}>
              <td title={lease.id}>{lease.id}</td>
              <td>
                <RemainingTtl lease={lease} />
              </td>
              <td title={lease.keys.join(" ")}>{lease.keys.join(" ") || "none"}</td>
            </tr>
          ))}
        </tbody>
      </table>
    </section>
  );
}

/** The remaining TTL of `lease` as a bar and text, or a note that no leader is counting it down. */
function RemainingTtl({ lease }: { lease: Lease }) {
  if (lease.remaining < 0) return <>waits for a leader (of {formatDuration(lease.ttl)})</>;
  const fraction = lease.ttl > 0 ? Math.min(1, lease.remaining / lease.ttl) : 0;
  return (
    <span class="remaining">
      <svg width="48" height="8" viewBox="0 0 48 8" aria-hidden="true">
        <rect class="ttl-track" x=".5" y=".5" width="47" height="7" />
        <rect class="ttl-bar" width={px(48 * fraction)} height="8" />
      </svg>
      {formatDuration(lease.remaining)} of {formatDuration(lease.ttl)}
    </span>
  );
}

/** The watches of clients, and whether each is up to date. */
export function Watchers({ watchers, members }: { watchers: Watcher[]; members: Member[] }) {
  if (watchers.length === 0) return <p class="empty">No watches.</p>;
  const name = (id: number) => members.find((m) => m.id === id)?.name ?? "nobody";
  return (
    // biome-ignore lint/a11y/noNoninteractiveTabindex: scrollable regions must be focusable.
    <section class="scroll" tabIndex={0} aria-label="Watchers">
      <table class="plain">
        <thead>
          <tr>
            <th scope="col">client</th>
            <th scope="col">member</th>
            <th scope="col">keys</th>
            <th scope="col">next</th>
            <th scope="col">events</th>
          </tr>
        </thead>
        <tbody>
          {watchers.map((w) => (
            <tr key={`${w.client} ${w.member} ${w.span}`}>
              <td title={w.client}>{w.client}</td>
              <td>{name(w.member)}</td>
              <td title={w.span}>{w.span}</td>
              <td>
                {w.next}
                {w.lagging && <span class="tag">lags</span>}
              </td>
              <td>{w.received}</td>
            </tr>
          ))}
        </tbody>
      </table>
    </section>
  );
}
