import { readdirSync, readFileSync } from 'node:fs';
import path from 'node:path';
import { ROOT } from '../gong.ts';

const RELEASE_KITS_DIR = path.join(ROOT, 'src/dev/acceptance/testdata/released');

/** A release kit, and the version of Gong that runs it. */
export interface ReleaseKitTestContext {
  /** The directory of the kit. It is copied before anything runs, and never written to. */
  readonly kit: string;
  /** An installed package of Gong, or a checkout after `npm ci`. */
  readonly root: string;
  /** The tag of the processes that are started. */
  readonly id: string;
}

/** Lists the release kits. A kit holds the programs and stored data of one released commit. */
export function listKitDirectories(): readonly string[] {
  return readdirSync(RELEASE_KITS_DIR).map((commit) => path.join(RELEASE_KITS_DIR, commit));
}

export function readKitJson(kit: string, name: string): unknown {
  return JSON.parse(readFileSync(path.join(kit, name), 'utf8'));
}
