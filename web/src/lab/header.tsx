import { Icon } from "../shared/figure/targets";
import type { Player } from "../shared/player";
import { SiteHeader } from "../shared/site-header";
import { chooseTheme, presenter, type Theme, theme, togglePresenter } from "../shared/theme";
import { Tabs } from "./controls";
import { shortcuts } from "./keys";
import { type Items, MenuButton, openMenu } from "./menu";
import { openExample, returnToRun } from "./open";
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
      <ViewTabs />
      <MenuButton page={() => questionMenu(player)}>Questions</MenuButton>
      <button
        type="button"
        class="text"
        aria-haspopup="dialog"
        onClick={(event) => openShareMenu(player, event.currentTarget)}
      >
        Share
      </button>
      <MenuButton label="Menu" page={() => ({ title: "The lab", items: labItems(player) })}>
        <Icon name="menu" />
      </MenuButton>
    </SiteHeader>
  );
}

const show = (name: View) => {
  view.value = name;
};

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
      ...views
        .slice(1)
        .filter(isShown)
        .map((label) => ({ label, run: () => show(label) })),
      { label: "Questions", run: () => openMenu(questionMenu(player)), staysOpen: true, separator: true },
      { label: "Share", run: () => openShareMenu(player), staysOpen: true },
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
        Menu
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
    themeItem("auto", "As the system"),
    themeItem("light", "Light"),
    themeItem("dark", "Dark"),
    { label: "Projector", checked: presenter.value, run: togglePresenter, separator: true },
  ];
  return [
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
