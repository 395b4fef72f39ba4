import type { LaunchDefinition, LaunchRequest, TargetDefinition } from 'gong/target';
import { defineJsonStore } from '../json-store.ts';

const PROGRAM = `${import.meta.dirname}/store.mjs`;

/** Returns the command of a node that was given this request. */
export function launchWith(request: LaunchRequest): LaunchDefinition {
  const args = [PROGRAM, JSON.stringify(request)];
  return { command: process.execPath, args: [...args, '--init'], restart: { args } };
}

/** For containers, the Dockerfile must be in the working directory. */
export const target: TargetDefinition = {
  ...defineJsonStore(''),
  name: 'quorum-store',
  functions: ['read', 'write'],
  hasLeader: false,
  launch: launchWith,
  container: {
    dockerfile: './Dockerfile',
    dataDir: '/var/lib/store',
    command: (request) => [JSON.stringify(request), '--init'],
    restartCommand: (request) => [JSON.stringify(request)],
  },
};
