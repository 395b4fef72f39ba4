import type { GongConfig } from './config.ts';

/** Gives back what it is given: editors complete and check it on the way. */
export function defineConfig(config: GongConfig): GongConfig {
  return config;
}
