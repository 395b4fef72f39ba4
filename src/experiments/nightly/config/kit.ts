/** The entry point `gong/config`, which Gong resolves for a configuration file anywhere. */
export type { GongConfig, RunOptions, SuiteConfig, SuiteTarget } from './config.ts';
export { defineConfig } from './config.ts';
