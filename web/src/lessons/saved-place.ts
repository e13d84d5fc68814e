// The learner's place in a lesson is a set of URL parameters. It survives a reload, and goes into an embedded figure.
import { readSetting, writeSetting } from "../shared/storage";

export interface SavedPlace {
  /** The parameters at the time of opening. They may be from another version of the lesson. */
  params: URLSearchParams;
  save: (params: string) => void;
}

/** Returns the place in the lesson `name`. An embedded figure takes it from its link, and saves none. */
export function savedPlace(
  name: string,
  link: URLSearchParams,
  area: "sessionStorage" | "localStorage" = "sessionStorage",
): SavedPlace {
  if (document.documentElement.hasAttribute("data-figure")) return { params: link, save: () => {} };

  const key = `castaway.lesson.${name}`;
  return {
    params: new URLSearchParams(readSetting(key, area) ?? ""),
    save: (params) => writeSetting(key, params, area),
  };
}
