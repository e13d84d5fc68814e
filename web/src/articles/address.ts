// An article keeps the reader's choices in its address, as in bugs.html#NAME&rule=right&step=2, so that they survive a
// reload and can be linked to. The fragment's first part selects the article, and is empty on a prerendered page.
import { useState } from "preact/hooks";
import { setAddress } from "../shared/site";

function splitFragment(): [head: string, params: URLSearchParams] {
  const [head = "", ...rest] = import.meta.env.SSR ? [] : location.hash.slice(1).split("&");
  return [head, new URLSearchParams(rest.join("&"))];
}

let cancelUpdate = () => {};

/** Like useState, for a parameter that has one of `values`. The address omits it while it has the `usual` one. */
export function useAddressParam<T extends string>(name: string, values: readonly T[], usual: T) {
  const [value, setValue] = useState(() => values.find((v) => v === splitFragment()[1].get(name)) ?? usual);

  const set = (next: T) => {
    const [head, params] = splitFragment();
    if (next === usual) params.delete(name);
    else params.set(name, next);

    const url = new URL(location.href);
    url.hash = params.size > 0 ? `${head}&${params}` : head;
    cancelUpdate();
    cancelUpdate = setAddress(url.href);
    setValue(next);
  };
  return [value, set] as const;
}
