import type {
  NextOperationRequest,
  Generator,
  PairRole,
  Workload,
  WorkloadSetting,
} from '../src/contracts/workload.ts';
import { defined } from '../src/lib/assert.ts';
import { invokeInstruction } from './generator/base.ts';
import { OperationChooser } from './generator/mix.ts';
import { LARGE_VALUE_SETTINGS, READ_SHARE_SETTING } from './keys.ts';
import {
  ValueGenerator,
  readInvocation,
  finalRead,
  registerEffects,
  writeRegisterMarker,
} from './register-keys.ts';
import { settingValue } from './settings.ts';

const REGISTER_COUNT_SETTING: WorkloadSetting = {
  name: 'registers',
  what: 'the final number of registers, all of which stay in use',
  fallback: 100,
  min: 5,
  max: 10_000,
  isWhole: true,
};

/** The number of hot registers, which are written repeatedly. They are the first ones created. */
const HOT_REGISTER_COUNT = 4;
/** The fraction of reads that go to hot registers. The other reads cycle through all registers. */
const HOT_READ_FRACTION = 0.4;
/** The fraction of writes that create a register, until the limit is reached. */
const NEW_REGISTER_FRACTION = 0.1;

/**
 * Registers that live for the entire run, for testing membership changes.
 *
 * Other workloads soon replace their keys, so a new member only serves recent writes, which it got
 * from the log. Here most registers are written once and then read forever: each client cycles
 * through them, and every member reads them all at the end. A new member must therefore serve old
 * writes that it can only know from a snapshot.
 *
 * Values are always unique, because long histories with few values are expensive to check.
 */
export const churn: Workload = {
  name: 'churn',
  about: 'long-lived registers that are mostly written once and read in rounds',
  finds:
    'old acknowledged writes that are lost later, for example by new members (--nemesis membership)',
  model: 'register',
  functions: ['read', 'write'],
  mutations: ['write'],
  hasPermanentKeys: true,
  settings: [READ_SHARE_SETTING, REGISTER_COUNT_SETTING, ...LARGE_VALUE_SETTINGS],
  effects: registerEffects,
  finalReadsFor: finalRead,
  markerWrite: writeRegisterMarker,
  generator(options, random): Generator {
    const readShare = settingValue(options, READ_SHARE_SETTING);
    const registersMax = settingValue(options, REGISTER_COUNT_SETTING);
    const registers: { readonly key: string; readonly values: ValueGenerator }[] = [];
    /** The register that each client reads next. */
    const nextRead = new Map<number, number>();
    const read = ({ client }: NextOperationRequest) => {
      if (random.float() < HOT_READ_FRACTION) {
        return readInvocation(random.pick(registers.slice(0, HOT_REGISTER_COUNT)).key);
      }
      const known = nextRead.get(client) ?? random.integer(0, registers.length - 1);
      const at = known < registers.length ? known : 0;
      nextRead.set(client, at + 1);
      return readInvocation(defined(registers[at], 'the register does not exist').key);
    };
    const write = () => {
      const isNew =
        registers.length < HOT_REGISTER_COUNT ||
        (registers.length < registersMax && random.float() < NEW_REGISTER_FRACTION);
      if (isNew) {
        const values = new ValueGenerator({ ...options, values: undefined }, random);
        registers.push({ key: `k${registers.length}`, values });
      }
      const at = isNew ? registers.length - 1 : random.integer(0, HOT_REGISTER_COUNT - 1);
      const { key, values } = defined(registers[at], 'the register does not exist');
      return { f: 'write', key, value: values.draw() };
    };
    const pairs = new OperationChooser([readShare, 1 - readShare], [false, true], random);
    let shared = 0;
    /** Draws an operation on the hot register that both operations of the pair use. */
    const drawPaired = (pair: PairRole) => {
      if (!pair.isSecond)
        shared = random.integer(0, Math.min(HOT_REGISTER_COUNT, registers.length) - 1);
      const { key, values } = defined(registers[shared], 'the register does not exist');
      return pairs.choose(pair) === 0
        ? readInvocation(key)
        : { f: 'write', key, value: values.draw() };
    };
    const draw = (request: NextOperationRequest) => {
      if (registers.length === 0) return write();
      if (request.pair !== undefined) return drawPaired(request.pair);
      return random.float() < readShare ? read(request) : write();
    };
    return {
      next: (request) => invokeInstruction(draw(request)),
      finalReads: () => registers.map(({ key }) => readInvocation(key)),
      takeFinishedKeys: () => [],
    };
  },
};
