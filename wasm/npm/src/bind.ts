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
