/**
 * Binds the methods and getters of an object's class to the object. Private fields can't be reached through a Proxy,
 * such as Vue's `ref` puts around whatever it holds.
 */
export function bindMethods(object: object): void {
  const members = Object.getOwnPropertyDescriptors(Object.getPrototypeOf(object));
  for (const [name, member] of Object.entries(members)) {
    if (name === "constructor") continue;
    const bound = member.get ? { get: member.get.bind(object) } : { value: member.value.bind(object) };
    Object.defineProperty(object, name, { ...member, ...bound });
  }
}

/**
 * Makes `await using` call `dispose` on an object. In a browser without Symbol.asyncDispose, it uses the symbol that
 * bundlers fall back on when they translate that syntax.
 */
export function bindDispose(object: object, dispose: () => Promise<unknown>): void {
  const key = Symbol.asyncDispose ?? Symbol.for("Symbol.asyncDispose");
  const value = async () => void (await dispose());
  Object.defineProperty(object, key, { value, configurable: true, writable: true });
}
