// The page's security policy requires that script addresses are marked as trusted, if the
// browser supports Trusted Types.

interface TypesPolicy {
  createScriptURL(url: string): string;
}

interface TypesFactory {
  createPolicy(name: string, rules: TypesPolicy): TypesPolicy;
}

const factory = (globalThis as { trustedTypes?: TypesFactory }).trustedTypes;

const policy = factory?.createPolicy("castaway", { createScriptURL: (url) => url });

/** Marks the address of one of the page's own scripts as trusted. */
export function ownScript(url: string): string {
  return policy ? policy.createScriptURL(url) : url;
}
