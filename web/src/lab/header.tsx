import { Icon } from "../shared/figure/targets";
import type { Player } from "../shared/player";
import { SiteHeader } from "../shared/site-header";
import { chooseTheme, presenter, type Theme, theme, togglePresenter } from "../shared/theme";
import { Tabs } from "./controls";
import { shortcuts } from "./keys";
import { type Items, MenuButton, type MenuItem, openMenu } from "./menu";
import { chooseFile, openExample, returnToRun } from "./open";
import { questionMenu } from "./question-menu";
import { RecentRuns } from "./recent-runs";
import { previousVisit } from "./saved-visit";
import { openShareMenu } from "./share";
import { onStage, pane, type View, view, views } from "./state";
import { isShown } from "./url-params";

/** A phone has no room for the lab's tools, so PhoneTabs offers them instead. */
export function Header({ player, hasTools }: { player: Player; hasTools: boolean }) {
  if (!hasTools) return <SiteHeader current="Lab" />;
  return (
    <SiteHeader current="Lab">
      <MenuButton page={() => ({ title: "View", items: views.filter(isShown).map(viewItem) })}>
        View: {view.value} <Icon name="down" />
      </MenuButton>
      <button
        type="button"
        class="text"
        aria-haspopup="dialog"
        onClick={(event) => share(player, event.currentTarget)}
      >
        Share
      </button>
      <MenuButton page={() => ({ title: "The lab", items: labItems(player) })}>
        More <Icon name="down" />
      </MenuButton>
    </SiteHeader>
  );
}

/** Opens the menu that shares what is on the screen, which is either the run or an experiment. */
async function share(player: Player, anchor?: Element): Promise<void> {
  if (view.value !== "Many runs") return openShareMenu(player, anchor);

  const manyRuns = await import("./many-runs/many-runs");
  return manyRuns.openShareMenu(player, anchor);
}

const show = (name: View) => {
  view.value = name;
};

const viewHints: Record<View, string> = {
  Cluster: "the members, their logs, and the store",
  Members: "each member’s variables and disk",
  "Space-time": "every message on a timeline",
  "Many runs": "a plot of runs with different seeds",
  Scenario: "your run as editable text",
};

const viewItem = (name: View): MenuItem => ({ label: name, hint: viewHints[name], run: () => show(name) });

/** An embedded lab has no header, so it offers its views as tabs. */
export function ViewTabs() {
  const names = views.filter(isShown);
  return names.length > 1 && <Tabs names={names} chosen={view.value} onPick={show} />;
}

/** A phone has room for one thing below the figure. */
export function PhoneTabs({ player }: { player: Player }) {
  // The cluster has the tab of the pane that is on the stage.
  const panes = ["Story", "Logs", "Store", "Rules"] as const;
  const labelOf = (name: typeof pane.value) => (name === onStage.value ? "Cluster" : name);
  const choose = (label: string) => {
    pane.value = panes.find((name) => labelOf(name) === label) ?? "Story";
    show("Cluster");
  };
  const menu = () => ({
    title: "The lab",
    items: [
      ...views.slice(1).filter(isShown).map(viewItem),
      { label: "Share", run: () => share(player), staysOpen: true, separator: true },
      ...labItems(player),
    ],
  });
  return (
    <Tabs
      names={panes.map(labelOf)}
      chosen={view.value === "Cluster" ? labelOf(pane.value) : ""}
      onPick={choose}
    >
      <MenuButton class={view.value === "Cluster" ? "" : "chosen"} page={menu}>
        More
      </MenuButton>
    </Tabs>
  );
}

function labItems(player: Player): Items {
  const themeItem = (value: Theme, label: string) => ({
    label,
    checked: theme.value === value,
    run: () => chooseTheme(value),
  });
  const themes = [
    themeItem("auto", "Match system"),
    themeItem("light", "Light"),
    themeItem("dark", "Dark"),
    { label: "Projector", checked: presenter.value, run: togglePresenter, separator: true },
  ];
  return [
    { label: "Questions", run: () => openMenu(questionMenu(player)), staysOpen: true },
    {
      label: "Open a file",
      hint: "a scenario, a fuzzer finding, or a failed test",
      run: () => chooseFile(player),
    },
    { label: "Start over", run: () => openExample(player, 5) },
    previousVisit() !== undefined && {
      label: "Back to your run",
      run: () => returnToRun(player, previousVisit()),
    },
    { label: "Recent runs", submenu: [], content: <RecentRuns player={player} /> },
    { label: "Theme", submenu: themes, separator: true },
    { label: "Keyboard", submenu: shortcuts.map(([label, , hint]) => ({ label, hint })) },
  ];
}
