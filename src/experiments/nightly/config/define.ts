import type { GongConfig } from './config.ts';

/** Returns its argument unchanged. It gives editors the type for completion and checking. */
export function defineConfig(config: GongConfig): GongConfig {
  return config;
}
