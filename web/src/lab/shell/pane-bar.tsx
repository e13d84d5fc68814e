import { presenter } from "../../shared/theme";
import { type Pane, panes } from "../state/tabs";
import { pane } from "../state/view-state";
import { memoized } from "../ui/memoized";
import { PageMenu, type PageMenuProps } from "./main-menu";

/** Selects the visible part of the page, on phones and in the presenter theme. Otherwise all parts are visible, and this bar is hidden. The presenter theme has no header, so the page menu is here. */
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
