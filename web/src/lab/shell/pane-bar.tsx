import { presenter } from "../../shared/theme";
import { type Pane, panes } from "../state/tabs";
import { activePane } from "../state/view-state";
import { memoized } from "../ui/memoized";
import { MainMenu, type MainMenuProps } from "./main-menu";

/**
 * The navigation bar for layouts that show one pane at a time: phones and the presenter theme (for
 * projectors). In the presenter theme, the bar also contains the main menu.
 */
export const PaneBar = memoized(({ player, onHelp }: MainMenuProps) => {
  return (
    <nav class="panes" aria-label="Panes">
      {(Object.keys(panes) as Pane[]).map((id) => (
        <button
          key={id}
          type="button"
          aria-current={activePane.value === id ? "true" : undefined}
          onClick={() => {
            activePane.value = id;
          }}
        >
          {panes[id]}
        </button>
      ))}
      {presenter.value && <MainMenu player={player} onHelp={onHelp} />}
    </nav>
  );
});
