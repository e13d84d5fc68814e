import { useEffect, useRef, useState } from "preact/hooks";
import { bugs } from "../../engine/bugs";
import type { Frame } from "../../engine/types";
import { Downloads } from "../../shared/loading";
import type { Player } from "../../shared/playback/player";
import { closeOverlay, overlay } from "../state/overlay";
import { useModal } from "../ui/dialog";
import { useTextFrame } from "../ui/frame-hooks";
import { Cross } from "../ui/icons";
import { lazy } from "../ui/lazy";
import { bugSearch, shortName } from "./bug-search";

const BugDetail = lazy(async () => (await import("./bug-detail")).BugDetail);

/** A button that shows the injected bug or the fuzzer's progress, and opens the list of known bugs. */
export function BugPill({ frame }: { frame: Frame }) {
  const progress = bugSearch.running.value
    ? "searching …"
    : bugSearch.hasUnseenResult.value
      ? "found one"
      : "";
  const state = progress || shortName(frame.bug) || "none";
  return (
    <button
      type="button"
      id="bug-pill"
      title="Known bugs: choose one and see what it breaks"
      onClick={() => {
        overlay.value = "bugs";
      }}
    >
      Bug <b>{state}</b>
    </button>
  );
}

/**
 * A dialog that lists the known bugs. The user can inject one, watch an example, or fuzz for a failing run.
 */
export function BugDialog({ player }: { player: Player }) {
  const frame = useTextFrame(player, "bug");
  const open = overlay.value === "bugs";
  const dialog = useModal(open);
  const [name, setName] = useState("");
  const wanted = name || bugSearch.state.value?.bug || frame.bug;
  const bug = bugs.find((b) => b.name === wanted) ?? bugs[0];
  return (
    <dialog
      class="bugs"
      ref={dialog}
      aria-labelledby="bugs-title"
      onClose={() => {
        if (overlay.value === "bugs") closeOverlay();
      }}
    >
      {open && (
        <>
          <Downloads />
          <div class="dialog-head">
            <h2 id="bugs-title">Known bugs</h2>
            <form method="dialog">
              <button type="submit" class="round" aria-label="Close">
                <Cross />
              </button>
            </form>
          </div>
          <p>
            Each bug comes from a real system, or omits a rule of the Raft paper. Choose one and break the
            cluster yourself, or let the fuzzer search for a run that fails.
          </p>
          <div class="bugs-body">
            <BugList value={bug?.name ?? ""} onChange={setName} />
            {bug && <BugDetail key={bug.name} bug={bug} frame={frame} player={player} />}
          </div>
        </>
      )}
    </dialog>
  );
}

/** Radio buttons for the known bugs. `value` is the name of the selected bug. */
function BugList({ value, onChange }: { value: string; onChange: (name: string) => void }) {
  const list = useRef<HTMLFieldSetElement>(null);
  useEffect(() => {
    list.current?.querySelector(":checked")?.parentElement?.scrollIntoView({ block: "nearest" });
  }, []);
  return (
    <fieldset class="bug-list" ref={list}>
      <legend class="visually-hidden">Bug</legend>
      {bugs.map((bug) => (
        <label key={bug.name} class={bug.name === value ? "chosen" : undefined}>
          <input
            type="radio"
            name="bug"
            value={bug.name}
            checked={bug.name === value}
            onChange={() => onChange(bug.name)}
          />
          <span>{bug.name}</span>
        </label>
      ))}
    </fieldset>
  );
}
