// The build records the run of each article in engine/SECTION/NAME.json. Pages get those files from import.meta.glob,
// which indexes them by path.

/** Returns a function that finds a file by the name of its article. */
export function byName<T>(files: Record<string, T>): (name: string) => T {
  return (name) => {
    const path = Object.keys(files).find((path) => path.endsWith(`/${name}.json`));
    if (!path) throw new Error(`the recording of ${name} is missing: run make engine`);
    return files[path] as T;
  };
}

/** Downloads the recordings of some articles, and returns a function that finds each by name. */
export async function loadRecordings<T>(
  loaders: Record<string, () => Promise<T>>,
  articles: readonly { name: string }[],
): Promise<(name: string) => T> {
  const loaderOf = byName(loaders);
  const loaded = await Promise.all(articles.map(async ({ name }) => [name, await loaderOf(name)()] as const));
  const recordings = new Map(loaded);
  return (name) => recordings.get(name) as T;
}
