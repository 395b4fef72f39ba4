import type { Asked, Generator, Workload, WorkloadSetting } from '../src/contracts/workload.ts';
import { defined } from '../src/lib/assert.ts';
import { invoke } from './generator/draws.ts';
import { READ_SHARE } from './keys.ts';
import { HandedOut, READ, readOf, registerEffects } from './register-keys.ts';
import { settingOf } from './settings.ts';

const REGISTERS: WorkloadSetting = {
  name: 'registers',
  what: 'how many registers there are in the end; none is ever left behind',
  fallback: 100,
  min: 5,
  max: 10_000,
  isWhole: true,
};

/** How many registers are written to again and again. They are the first ones. */
const BUSY = 4;
/** Share of reads that go to these busy registers. The others read all registers in turn. */
const BUSY_SHARE = 0.4;
/** Share of writes that begin a new register, until there are enough. */
const NEW_SHARE = 0.1;

/**
 * Registers that live as long as the run, for clusters whose members come and go.
 *
 * In other workloads keys are soon replaced by new ones. A node that joins is then asked only for
 * recent writes, which it got from the log. Here most registers are written once and read for ever
 * after: each client reads them in turn, and every member reads them all at the end. So a new node
 * is soon asked for everything that was ever acknowledged, most of which it can know only from a
 * snapshot.
 *
 * Values are unique, whatever `values` says: long histories with few values are hard to decide.
 */
export const churn: Workload = {
  name: 'churn',
  about:
    'registers that live as long as the run, most of them written once, and all of them read in rounds',
  finds:
    'what was acknowledged long ago and forgotten since, as by members that join (--nemesis membership)',
  model: 'register',
  functions: ['read', 'write'],
  mutations: ['write'],
  settings: [READ_SHARE, REGISTERS],
  hasLastingKeys: true,
  effects: registerEffects,
  lookAt: readOf,
  generator(options, random): Generator {
    const readShare = settingOf(options, READ_SHARE);
    const registersMax = settingOf(options, REGISTERS);
    const registers: { readonly key: string; readonly values: HandedOut }[] = [];
    /** The register that each client reads next. */
    const places = new Map<number, number>();
    const read = ({ client }: Asked) => {
      if (random.float() < BUSY_SHARE) {
        return READ(random.pick(registers.slice(0, BUSY)).key);
      }
      const known = places.get(client) ?? random.integer(0, registers.length - 1);
      const at = known < registers.length ? known : 0;
      places.set(client, at + 1);
      return READ(defined(registers[at], 'it is one of them').key);
    };
    const write = () => {
      const isNew =
        registers.length < BUSY || (registers.length < registersMax && random.float() < NEW_SHARE);
      if (isNew) {
        const values = new HandedOut({ ...options, values: undefined }, random);
        registers.push({ key: `k${registers.length}`, values });
      }
      const at = isNew ? registers.length - 1 : random.integer(0, BUSY - 1);
      const { key, values } = defined(registers[at], 'it is one of them');
      return { f: 'write', key, value: values.draw() };
    };
    return {
      next: (asked) =>
        invoke(registers.length > 0 && random.float() < readShare ? read(asked) : write()),
      finalReads: () => registers.map(({ key }) => READ(key)),
      takeFinishedKeys: () => [],
    };
  },
};
