import { expect, test } from 'vitest';
import { assert, defined } from '../../lib/assert.ts';
import { makeRandom, type SeededRandomGenerator } from '../../lib/prng.ts';
import type { Disk } from '../../raft/driver/ports.ts';
import type { PowerLossReport, TornWriteOutcome } from './events.ts';
import { DiskFixture } from '../testing/disk-fixture.ts';

/**
 * The model stores contents as Latin-1 strings, which are easy to compare, slice and keep in sets.
 */
interface Write {
  readonly at: number;
  readonly text: string;
}

interface ModelFile {
  readonly names: string[];
  cache: string;
  /** The possible durable contents: one after a sync, several after a torn write. */
  platter: Set<string>;
  /** The offset of the next append. Only zeros follow it. */
  end: number;
  dirty: Write[];
}

interface NameOp {
  readonly change: 'create' | 'rename' | 'remove';
  readonly name: string;
  readonly from?: string;
  readonly file: ModelFile | undefined;
}

/** A minimal reference model of the disk, in which a name is never reused. */
class Model {
  names = new Map<string, ModelFile>();
  durable = new Map<string, ModelFile>();
  dirty: NameOp[] = [];

  change(op: NameOp): void {
    apply(this.names, op);
    this.dirty.push(op);
  }

  syncDirectory(): void {
    for (const op of this.dirty.splice(0)) apply(this.durable, op);
  }

  powerFailure(report: PowerLossReport): void {
    const files = new Set([...this.dirty.flatMap((op) => op.file ?? []), ...this.durable.values()]);
    for (const file of files) {
      const fates = report.writes.filter(({ name }) => file.names.includes(name));
      expect(fates.map(({ bytes }) => bytes)).toEqual(file.dirty.map(({ text }) => text.length));
      for (const [i, written] of file.dirty.entries()) {
        const fate = defined(fates[i], 'every write has a fate');
        file.platter = new Set([...file.platter].flatMap((text) => torn(text, written, fate)));
      }
      file.dirty = [];
    }
    expect(report.names.map(({ change, name }) => [change, name])).toEqual(
      this.dirty.map(({ change, name }) => [change, name]),
    );
    for (const [i, op] of this.dirty.splice(0).entries()) {
      if (report.names[i]?.survived === true) apply(this.durable, op);
    }
    this.names = new Map(this.durable);
  }
}

function apply(names: Map<string, ModelFile>, { name, from, file }: NameOp): void {
  if (from !== undefined) names.delete(from);
  if (file === undefined) names.delete(name);
  else names.set(name, file);
}

function write(text: string, at: number, added: string): string {
  return text.slice(0, at).padEnd(at, '\0') + added + text.slice(at + added.length);
}

function done(text: string, written: Write): string {
  return write(text, written.at, written.text);
}

function settle(file: ModelFile): void {
  file.platter = new Set([...file.platter].map((text) => file.dirty.reduce(done, text)));
  file.dirty = [];
}

/** Returns every content that a write with this fate may leave. */
function torn(text: string, written: Write, fate: TornWriteOutcome): string[] {
  const { at, text: added } = written;
  if (fate.shape === 'none') return [text];
  if (fate.shape === 'whole') return [done(text, written)];
  if (fate.shape === 'prefix') {
    return Array.from({ length: added.length - 1 }, (_, i) =>
      write(text, at, added.slice(0, i + 1)),
    );
  }
  const old = text.padEnd(at + added.length, '\0');
  let found = [old];
  for (let from = at; from < at + added.length;) {
    const to = Math.min(at + added.length, (Math.floor(from / 512) + 1) * 512);
    const sector = added.slice(from - at, to - at);
    const [start] = [from];
    found = found.flatMap((one) => [one, write(one, start, sector)]);
    from = to;
  }
  // A hole in a write of zeros is invisible.
  return /^\0*$/.test(added) ? found : found.filter((one) => one !== done(old, written));
}

const toText = (bytes: Uint8Array): string => Buffer.from(bytes).toString('latin1');

async function step(
  random: SeededRandomGenerator,
  model: Model,
  disk: Disk,
  fresh: () => string,
): Promise<void> {
  const names = [...model.names.keys()];
  const roll = random.integer(0, 19);
  if (names.length === 0 || roll === 0) {
    // End the file near a sector boundary.
    const text = 'x'.repeat(random.integer(480, 520));
    const platter = new Set([text]);
    const file = { names: [fresh()], cache: text, platter, end: text.length, dirty: [] };
    const name = defined(file.names[0], 'the file has a name');
    model.change({ change: 'create', name, file });
    disk.append(name, Buffer.from(text, 'latin1'));
    return disk.sync(name);
  }
  const name = random.pick(names);
  const file = defined(model.names.get(name), 'the file exists');
  if (roll <= 2) {
    const text = '\0'.repeat(random.integer(1, 600));
    file.dirty.push({ at: file.cache.length, text });
    file.cache += text;
    settle(file);
    return disk.allocate(name, text.length);
  }
  if (roll <= 12) {
    const letter = random.integer(97, 122);
    const text = String.fromCharCode(letter).repeat(random.integer(1, 12));
    file.dirty.push({ at: file.end, text });
    file.cache = write(file.cache, file.end, text);
    file.end += text.length;
    return disk.append(name, Buffer.from(text, 'latin1'));
  }
  if (roll <= 15) {
    settle(file);
    return disk.sync(name);
  }
  if (roll === 16) {
    const to = fresh();
    file.names.push(to);
    model.change({ change: 'rename', name: to, from: name, file });
    return disk.rename(name, to);
  }
  if (roll === 17) {
    model.change({ change: 'remove', name, file: undefined });
    return disk.remove(name);
  }
  model.syncDirectory();
  return disk.syncDirectory();
}

test('the simulated disk matches a reference model in names, sizes and sectors after every crash', async () => {
  const shapes = new Map<string, number>();
  let promised = 0;
  for (let seed = 1; seed <= 200; seed++) {
    const random = makeRandom(seed);
    const lone = new DiskFixture(seed);
    const model = new Model();
    let named = 0;
    for (let incarnation = 0; incarnation < 4; incarnation++) {
      const handle = lone.disk.attachNewProcess();
      await lone.runUntilDone(async () => {
        expect((await handle.list()).toSorted(), `seed ${seed}`).toEqual(
          [...model.names.keys()].toSorted(),
        );
        for (const [name, file] of model.names) {
          const text = toText(await handle.read(name));
          if (incarnation > 0 && file.dirty.length === 0 && file.platter.size > 1) {
            assert(
              file.platter.has(text),
              `seed ${seed}: the reported fates do not allow this content`,
            );
            file.platter = new Set([text]);
            file.cache = text;
          }
          expect(text, `seed ${seed}`).toBe(file.cache);
          file.end = text.length;
        }
        for (let i = random.integer(5, 25); i > 0; i--) {
          await step(random, model, handle, () => `f${named++}`);
        }
      });
      if (random.integer(0, 2) === 0) {
        lone.disk.onProcessKilled();
        continue;
      }
      const synced = [...model.durable.keys()].map((name) => {
        const text = model.names.get(name)?.cache.slice(0, lone.disk.countSyncedBytes(name)) ?? '';
        return [name, text] as const;
      });
      const report = lone.disk.losePower();
      for (const fate of report.writes) {
        shapes.set(fate.shape, (shapes.get(fate.shape) ?? 0) + 1);
      }
      for (const { change, survived } of report.names) {
        const key = `${change} ${survived}`;
        shapes.set(key, (shapes.get(key) ?? 0) + 1);
      }
      model.powerFailure(report);
      for (const file of model.names.values()) {
        if (file.platter.size === 1) [file.cache = ''] = file.platter;
      }
      for (const [name, text] of synced) {
        promised += text.length;
        for (const held of model.names.get(name)?.platter ?? []) {
          assert(held.startsWith(text), `seed ${seed}: ${name} had ${text.length} bytes synced`);
        }
      }
    }
  }
  expect(promised, 'bytes reported as synced').toBeGreaterThan(10_000);
  for (const what of ['none', 'prefix', 'whole', 'holes']) {
    expect(shapes.get(what), what).toBeGreaterThan(50);
  }
  for (const change of ['create', 'rename', 'remove']) {
    for (const survived of [true, false]) {
      expect(shapes.get(`${change} ${survived}`), `${change} ${survived}`).toBeGreaterThan(20);
    }
  }
});
