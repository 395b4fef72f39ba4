/**
 * The entry point `gong/config`. Gong resolves this import itself, so a configuration file can be
 * anywhere.
 */
export type { GongConfig, RunOptions, SuiteConfig, SuiteTarget } from './config.ts';
export { defineConfig } from './define.ts';
