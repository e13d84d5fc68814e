import type { Member } from "../../engine/display";
import type { Key, Store, ViewOptions } from "../../engine/types";
import type { Player } from "../../shared/playback/player";
import { updateViewOptions, viewOptions } from "../state/view-options";
import { Deferred } from "../ui/deferred";
import { useTextFrame } from "../ui/frame-hooks";
import { TabPanel } from "../ui/panel";
import { Leases, Watchers } from "./leases";

/** The key-value store to show, and the user's selection of its member and revision. */
interface StoreProps {
  store: Store;
  members: Member[];
  /**
   * Selects whose key-value store is shown (member 0 is the leader), and at which revision (0 is the
   * newest).
   */
  options: Pick<ViewOptions, "member" | "revision">;
  onOptions: (change: Partial<ViewOptions>) => void;
}

/** The store of one member: its keys with their revisions, its leases and its watchers. */
export function StoreView({ player }: { player: Player }) {
  const { store, members } = useTextFrame(player, "store", "members");
  const [options, onOptions] = [viewOptions.value, updateViewOptions];
  return (
    <TabPanel
      group="store"
      aside={<MemberSelect store={store} members={members} options={options} onOptions={onOptions} />}
      views={{
        store: () => (
          <>
            <RevisionSlider store={store} options={options} onOptions={onOptions} />
            <Deferred player={player} frames={1}>
              {() => <KeyTable store={store} />}
            </Deferred>
          </>
        ),
        leases: () => <Leases leases={store.leases} />,
        watchers: () => <Watchers watchers={store.watchers} members={members} />,
      }}
    />
  );
}

/** A dropdown for the member whose key-value store is shown. */
function MemberSelect({ store, members, options, onOptions }: StoreProps) {
  const owner = members.find((m) => m.id === store.member);
  return (
    <label class="select-label">
      of
      <select
        aria-label="Store of"
        value={options.member}
        onChange={(event) => onOptions({ member: Number(event.currentTarget.value) })}
      >
        <option value="0">the leader{options.member === 0 && owner ? ` (${owner.name})` : ""}</option>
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
function RevisionSlider({ store, options, onOptions }: Omit<StoreProps, "members">) {
  const oldest = Math.min(store.revision, store.compacted + 1);
  const past = options.revision !== 0 && store.at < store.revision;
  const choose = (to: number) => onOptions({ revision: to >= store.revision ? 0 : Math.max(oldest, to) });
  return (
    <div class={past ? "revision in-past" : "revision"}>
      <span>
        revision <b>{store.at}</b> of {store.revision}
      </span>
      <span class="revision-slider">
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
      <button type="button" disabled={!past} onClick={() => onOptions({ revision: 0 })}>
        Newest
      </button>
    </div>
  );
}

/** A table of the store's keys, with their values, revisions, versions and leases. */
function KeyTable({ store }: { store: Store }) {
  const leased = store.keys.some((k) => k.lease);
  return (
    // biome-ignore lint/a11y/noNoninteractiveTabindex: scrollable regions must be focusable.
    <section class="scroll" tabIndex={0} aria-label="Keys">
      <div class="fixed-height" style={{ height: `${26 * (store.keys.length + 1)}px` }}>
        <table class={leased ? "leased" : undefined}>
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
              <KeyRow key={key.key} item={key} newest={key.modRevision === store.at} leased={leased} />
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

/** The number of characters that fit into any cell of the key table. Longer text gets a tooltip. */
const maxUnclippedLength = 7;

/** A cell with a text that may be clipped. The whole text appears when the pointer is over it. */
function ClippedCell({ text }: { text: string }) {
  return <td title={text.length > maxUnclippedLength ? text : undefined}>{text}</td>;
}

/**
 * The table row of a key. `newest` highlights it as modified at the shown revision; `leased` adds the lease
 * column.
 */
function KeyRow({ item, newest, leased }: { item: Key; newest: boolean; leased: boolean }) {
  return (
    <tr class={newest ? "changed" : ""}>
      <ClippedCell text={item.key} />
      <ClippedCell text={item.value} />
      <td>{item.createRevision}</td>
      <td>{item.modRevision}</td>
      <td>{item.version}</td>
      {leased && <ClippedCell text={item.lease ?? ""} />}
    </tr>
  );
}
