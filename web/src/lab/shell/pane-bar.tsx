import { presenter } from "../../shared/theme";
import { type Pane, panes } from "../state/tabs";
import { pane } from "../state/view-state";
import { memoized } from "../ui/memoized";
import { PageMenu, type PageMenuProps } from "./main-menu";

/**
 * Switches panes on phones and in the presenter theme; hidden otherwise. It also holds the main menu in the
 * presenter theme, which has no header.
 */
export const PaneBar = memoized(({ player, onHelp }: PageMenuProps) => {
  return (
    <nav class="panes" aria-label="Parts of the page">
      {(Object.keys(panes) as Pane[]).map((id) => (
        <button
          key={id}
          type="button"
          aria-current={pane.value === id ? "true" : undefined}
          onClick={() => {
            pane.value = id;
          }}
        >
          {panes[id]}
        </button>
      ))}
      {presenter.value && <PageMenu player={player} onHelp={onHelp} />}
    </nav>
  );
});
