import type { IconName } from "../shared/figure/targets";
import type { Player } from "../shared/player";
import { docsUrl, questionUrl } from "../shared/site";
import type { MenuItem, MenuPage } from "./menu";
import { chooseFile, openQuestion } from "./open";
import { questions, topics } from "./questions";
import { urlParams } from "./url-params";

/** Returns the name of the question that the page was loaded for, or "". */
export function questionInAddress(): string {
  return urlParams.question;
}

/** Returns an item that plays a question at once. It is also a link to the question's own page. */
export function questionItem(player: Player, name: string, icon?: IconName): MenuItem {
  return {
    label: questions.find((q) => q.name === name)?.title ?? name,
    href: questionUrl(name),
    run: () => openQuestion(player, name),
    ...(icon && { icon }),
  };
}

export function questionMenu(player: Player): MenuPage {
  return {
    title: "Each plays a few moves, and then it is your turn",
    groups: topics.map(({ title, icon, names }) => ({
      title,
      icon,
      items: names.map((name) => questionItem(player, name)),
    })),
    items: [
      {
        label: "Open a file",
        hint: "A scenario, a fuzzer’s finding or a failed test.",
        run: () => chooseFile(player),
        separator: true,
      },
      docsUrl() !== "" && { label: "More examples, in the guides", href: docsUrl("learn/examples") },
    ],
  };
}
