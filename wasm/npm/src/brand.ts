/**
 * Makes `instanceof` accept the instances that another copy of this package has created. Bundlers and hot reloading
 * make such copies, and a program passes stores and errors between them. The keys name the classes, because a minifier
 * changes their own names.
 */
export function brandClasses(classes: Record<string, { prototype: object }>): void {
  for (const [name, branded] of Object.entries(classes)) {
    const brand = Symbol.for(`castaway.${name}`);
    Object.defineProperty(branded.prototype, brand, { value: true });
    Object.defineProperty(branded, Symbol.hasInstance, {
      value(this: object, instance: unknown): boolean {
        // A subclass inherits this method, but must not accept all instances of its parent.
        if (this !== branded) return Function.prototype[Symbol.hasInstance].call(this, instance);
        return brand in Object(instance);
      },
    });
  }
}
