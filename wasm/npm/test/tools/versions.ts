/** The tools that `make soak PART=npm` installs. They are too large to be installed for every test run. */
export const tools = {
  esbuild: ["esbuild@0.28.2"],
  next: ["next@16.5.3"],
  react: ["react@19.3.1", "react-dom@19.3.1"],
  typescript5: ["typescript@5.9.3"],
  vite7: ["vite@7.3.8"],
  webpack: ["webpack@5.114.6", "webpack-cli@8.1.2"],
};
