import type { Client, Store } from "../../engine/figure";
import { ClientBadge, LeaseGauge, RevisionPill, ValueSign } from "./signs";

/** Two clients of a lock, and the keys between them. */
export function StoreFigure({ store: { clients, keys, revision } }: { store: Store }) {
  return (
    <div class="k-store">
      <div class="k-actors">
        {clients?.map((client, i) => (
          <ClientPanel key={client.name} client={client} side={i === 0 ? "k-left" : "k-right"} />
        ))}
        <div class="k-keys">
          <p class="k-title">
            <b>The store</b> at revision <RevisionPill revision={revision} />
          </p>
          <table aria-label="Keys in the store">
            <thead>
              <tr>
                {["key", "value", "create revision"].map((title) => (
                  <th key={title} scope="col">
                    {title}
                  </th>
                ))}
              </tr>
            </thead>
            <tbody>
              {keys?.map(({ key, value, create }) => (
                <tr key={key}>
                  <td>{key}</td>
                  <td>{value}</td>
                  <td>
                    <RevisionPill revision={create} />
                  </td>
                </tr>
              ))}
            </tbody>
          </table>
        </div>
      </div>
    </div>
  );
}

function ClientPanel({ client: { name, status, token, lease }, side }: { client: Client; side: string }) {
  return (
    <section class={`k-client ${side}`} aria-label={`Client ${name}`}>
      <div class="k-client-head">
        <ClientBadge name={name} />
        <b>{status}</b>
      </div>
      <p class="k-token">
        <code>token =</code> {token.text ? <ValueSign value={token} /> : "–"}
      </p>
      {lease && <LeaseGauge lease={lease} />}
    </section>
  );
}
