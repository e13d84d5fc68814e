// In browsers that support Trusted Types, the Content Security Policy only allows trusted script URLs.

interface TypesPolicy {
  createScriptURL(url: string): string;
}

interface TypesFactory {
  createPolicy(name: string, rules: TypesPolicy): TypesPolicy;
}

const factory = (globalThis as { trustedTypes?: TypesFactory }).trustedTypes;

const policy = factory?.createPolicy("castaway", { createScriptURL: (url) => url });

/** Marks the URL of one of our own scripts as trusted. */
export function ownScript(url: string): string {
  return policy ? policy.createScriptURL(url) : url;
}
