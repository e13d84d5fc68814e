import type { IconName } from "../shared/figure/targets";
import type { Player } from "../shared/player";
import { docsUrl, pageUrl } from "../shared/site";
import type { MenuItem, MenuPage } from "./menu";
import { openQuestion } from "./open";
import { questions, topics } from "./questions";

/** Returns an item that plays a question at once. It is also a link to the question's own page. */
export function questionItem(player: Player, name: string, icon?: IconName): MenuItem {
  return {
    label: questions.find((q) => q.name === name)?.title ?? name,
    href: pageUrl("questions", name),
    run: () => openQuestion(player, name),
    ...(icon && { icon }),
  };
}

export function questionMenu(player: Player): MenuPage {
  return {
    title: "Watch the answer play out, then take over",
    groups: topics.map(({ title, icon, names }) => ({
      title,
      icon,
      items: names.map((name) => questionItem(player, name)),
    })),
    items: [
      docsUrl() !== "" && {
        label: "More examples in the docs",
        href: docsUrl("learn/examples"),
        separator: true,
      },
    ],
  };
}
