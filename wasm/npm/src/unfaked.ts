/**
 * Returns a timer function, `Date` or `performance`, or else the original if that is a fake. A test runner's setup may
 * install fakes before this package is loaded. Those of Jest, Vitest and Sinon keep the original in their clock.
 */
export function unfaked<Owner, Name extends keyof Owner & string>(owner: Owner, name: Name): Owner[Name] {
  const { clock } = owner[name] as { clock?: Record<string, Owner[Name]> };
  return clock?.[`_${name}`] ?? owner[name];
}
