import type { Key, Member, Store, ViewOptions } from "../../engine/types";
import type { Player } from "../../shared/playback/player";
import { Deferred } from "../ui/deferred";
import { Digits } from "../ui/digits";
import { TabPanel } from "../ui/panel";
import { Leases, Watchers } from "./leases";

export interface StoreProps {
  store: Store;
  members: Member[];
  /** The requested member and revision. */
  look: Pick<ViewOptions, "member" | "revision">;
  onLook: (change: Partial<ViewOptions>) => void;
}

/** The store of one member: its keys with their revisions, its leases and its watchers. */
export function StoreView({ store, members, look, onLook, player }: StoreProps & { player: Player }) {
  return (
    <TabPanel
      class="store"
      label="Store"
      group="store"
      folds="store"
      counts={{ leases: store.leases.length, watchers: store.watchers.length }}
      aside={<Owner store={store} members={members} look={look} onLook={onLook} />}
      views={{
        store: () => (
          <>
            <Revision store={store} look={look} onLook={onLook} />
            <Deferred player={player} by={1}>
              {() => <Keys store={store} />}
            </Deferred>
          </>
        ),
        leases: () => <Leases leases={store.leases} />,
        watchers: () => <Watchers watchers={store.watchers} members={members} />,
      }}
    />
  );
}

function Owner({ store, members, look, onLook }: StoreProps) {
  const owner = members.find((m) => m.id === store.member);
  return (
    <label class="pick">
      <span class="of">of </span>
      <select
        aria-label="Store of"
        value={look.member}
        onChange={(event) => onLook({ member: Number(event.currentTarget.value) })}
      >
        <option value="0">the leader{look.member === 0 && owner ? ` (${owner.name})` : ""}</option>
        {members.map((m) => (
          <option key={m.id} value={`${m.id}`}>
            {m.name}
          </option>
        ))}
      </select>
    </label>
  );
}

/** Selects the revision to show. All revisions since the last compaction are available. */
function Revision({ store, look, onLook }: Omit<StoreProps, "members">) {
  const oldest = Math.min(store.revision, store.compacted + 1);
  const past = look.revision !== 0 && store.at < store.revision;
  const choose = (to: number) => onLook({ revision: to >= store.revision ? 0 : Math.max(oldest, to) });
  return (
    <div class={past ? "revision in-past" : "revision"}>
      <span>
        revision{" "}
        <b>
          <Digits of={store.at} />
        </b>{" "}
        of <Digits of={store.revision} />
      </span>
      <span class="slide">
        <input
          type="range"
          aria-label="Revision"
          min={oldest}
          max={store.revision}
          value={store.at}
          disabled={oldest === store.revision}
          onInput={(event) => choose(Number(event.currentTarget.value))}
        />
      </span>
      <button type="button" class="small" disabled={!past} onClick={() => onLook({ revision: 0 })}>
        Newest
      </button>
    </div>
  );
}

function Keys({ store }: { store: Store }) {
  const leased = store.keys.some((k) => k.lease);
  return (
    // biome-ignore lint/a11y/noNoninteractiveTabindex: scrollable regions must be focusable.
    <section class="scroll" tabIndex={0} aria-label="Keys">
      <div class="laid" style={{ height: `${26 * (store.keys.length + 1)}px` }}>
        <table>
          <thead>
            <tr>
              <th scope="col">key</th>
              <th scope="col">value</th>
              <th scope="col">create</th>
              <th scope="col">mod</th>
              <th scope="col">version</th>
              {leased && <th scope="col">lease</th>}
            </tr>
          </thead>
          <tbody>
            {store.keys.map((key) => (
              <Row key={key.key} item={key} newest={key.modRevision === store.at} leased={leased} />
            ))}
          </tbody>
        </table>
      </div>
      {store.keys.length === 0 && <p class="empty">No keys{store.revision <= 1 ? " yet" : ""}.</p>}
      {store.count > store.keys.length && (
        <p class="empty">… and {store.count - store.keys.length} more keys</p>
      )}
    </section>
  );
}

/** A text of this length fits into every cell. */
const alwaysFit = 7;

/** A cell with a text that may be clipped. The whole text appears when the pointer is over it. */
export function Long({ text }: { text: string }) {
  return <td title={text.length > alwaysFit ? text : undefined}>{text}</td>;
}

/** A key. It is highlighted if the shown revision changed it. */
function Row({ item, newest, leased }: { item: Key; newest: boolean; leased: boolean }) {
  return (
    <tr class={newest ? "changed" : ""}>
      <Long text={item.key} />
      <Long text={item.value} />
      <td>{item.createRevision}</td>
      <td>{item.modRevision}</td>
      <td>{item.version}</td>
      {leased && <Long text={item.lease ?? ""} />}
    </tr>
  );
}
