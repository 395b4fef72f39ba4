/**
 * What `gong.config.ts` imports: `import { defineConfig } from 'gong/config'`. When gong loads such a file this
 * name is known wherever the file lies.
 */
export type { GongConfig, RunOptions, SuiteConfig, SuiteTarget } from './config.ts';
export { defineConfig } from './define.ts';
