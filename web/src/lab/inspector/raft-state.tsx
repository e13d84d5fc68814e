import type { Member, Peer } from "../../engine/display";
import type { Field, Inspection } from "../../engine/types";

/**
 * A member's state variables, grouped as in Figure 2 of the Raft paper. Those that the last event changed
 * are highlighted.
 */
export function RaftState({ inspection: i, members }: { inspection: Inspection; members: Member[] }) {
  const name = (id: number) => members.find((m) => m.id === id)?.name ?? String(id);
  return (
    // biome-ignore lint/a11y/noNoninteractiveTabindex: scrollable regions must be focusable.
    <section class="scroll raft-state" tabIndex={0} aria-label="Variables">
      <Variables title="Persistent state" fields={i.persistent} />
      <Variables title="Volatile state" fields={i.volatile} />
      <Peers peers={i.peers} name={name} />
      <Variables title="Not in the paper" fields={i.extra} />
    </section>
  );
}

/** A titled list of Raft state variables and their values. */
function Variables({ title, fields }: { title: string; fields: Field[] }) {
  if (fields.length === 0) return null;
  return (
    <>
      <h3>{title}</h3>
      <dl class="variables">
        {fields.map((f) => (
          <div key={f.name} class={f.changed ? "changed" : ""}>
            <dt>{f.name}</dt>
            <dd>{f.value}</dd>
            {f.changed && (
              <dd class="mark">
                <ChangedTag />
              </dd>
            )}
          </div>
        ))}
      </dl>
    </>
  );
}

/** The tag next to a variable that the last simulator event changed. */
function ChangedTag() {
  return <span class="tag">changed</span>;
}

/**
 * A table of a leader's nextIndex and matchIndex for each peer, or of the votes that a candidate received.
 */
function Peers({ peers, name }: { peers: Peer[]; name: (id: number) => string }) {
  if (peers.length === 0) return null;
  const votes = peers.some((p) => p.vote);
  return (
    <>
      <h3>{votes ? "Votes received" : "Volatile state on the leader"}</h3>
      <table>
        <thead>
          <tr>
            <th scope="col">member</th>
            {votes ? (
              <th scope="col">vote</th>
            ) : (
              <>
                <th scope="col">nextIndex</th>
                <th scope="col">matchIndex</th>
              </>
            )}
            <td />
          </tr>
        </thead>
        <tbody>
          {peers.map((p) => (
            <tr key={p.id} class={p.changed ? "changed" : ""}>
              <th scope="row">{name(p.id)}</th>
              {votes ? (
                <td>{p.vote || "no response yet"}</td>
              ) : (
                <>
                  <td>{p.next}</td>
                  <td>{p.match}</td>
                </>
              )}
              <td>{p.changed && <ChangedTag />}</td>
            </tr>
          ))}
        </tbody>
      </table>
    </>
  );
}
