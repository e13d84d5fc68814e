/** The module's URL, if the bundler copies .wasm files, as esbuild does with --loader:.wasm=file. */
declare const url: string;
export = url;
