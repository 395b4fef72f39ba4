import { assertNever } from '../../../lib/assert.ts';
import { makeRandom, type SeededRandomGenerator } from '../../../lib/prng.ts';
import {
  LostElement,
  SimulatedLock,
  SimulatedQueue,
  SimulatedSet,
  SimulatedStack,
} from './collections.ts';
import { SimulatedKeyValueStore } from './key-value-store.ts';
import { createRegister } from './register-violations.ts';
import { generateTransactions } from './transactions.ts';
import {
  type HistoryOptions,
  type SimulatedOperation,
  type SimulatedObject,
  type JsonFieldLayout,
  EXTRA_JSON_FIELD_VALUES,
} from './simulated-object.ts';

export const FOREIGN_JSON_FIELD_ORDER: JsonFieldLayout['order'] = [
  'index',
  'time',
  'type',
  'process',
  'f',
  'key',
  'value',
  'applied',
  'host',
  'request',
];

/** Yields chunks of a history that is linearizable except for a planted violation. */
export function* generateHistory(options: HistoryOptions): Generator<string, void> {
  const { object } = options;
  if (object === 'transactions') yield* generateTransactions(options);
  else yield* new HistoryGenerator({ ...options, object }).generateChunks();
}

/** The options of a history in which each operation accesses one object. */
interface SingleObjectHistoryOptions extends HistoryOptions {
  readonly object: Exclude<HistoryOptions['object'], 'transactions'>;
}

interface KeyedSimulatedObject {
  readonly key: string;
  readonly simulated: SimulatedObject;
  /** Whether this key gets the violation. */
  readonly isChosen: boolean;
}

interface SimulatedClientState {
  process: number;
  call: SimulatedOperation | undefined;
  startedAt: number;
}

const OUTPUT_CHUNK_CHARS = 1 << 16;
const BURST_READER_PROCESS = 1_000_000_000;

class HistoryGenerator {
  readonly #options: SingleObjectHistoryOptions;
  readonly #random: SeededRandomGenerator;
  readonly #objects: readonly KeyedSimulatedObject[];
  readonly #clients: SimulatedClientState[];
  /**
   * Crashed operations that take no effect before their timeout, and those of them that may do so
   * later.
   */
  readonly #lost = new Set<SimulatedOperation>();
  readonly #lateCalls: {
    readonly call: SimulatedOperation;
    readonly simulated: SimulatedObject;
  }[] = [];
  #processes: number;
  #text = '';
  #position = 0;
  #time = 0;
  #invoked = 0;

  constructor(options: SingleObjectHistoryOptions) {
    this.#options = options;
    this.#random = makeRandom(options.seed);
    const { keys = 0 } = options;
    this.#objects = Array.from({ length: Math.max(1, keys) }, (_, i) => ({
      key: keys === 0 ? '' : `k${i}`,
      simulated: createSimulatedObject(options, this.#random.fork(`object ${i}`)),
      isChosen: i === keys >>> 1,
    }));
    this.#processes = this.#objects.length * options.clients;
    this.#clients = Array.from({ length: this.#processes }, (_, process) => ({
      process,
      call: undefined,
      startedAt: 0,
    }));
    const { layout } = options;
    if (layout === 'table') this.#text = 'process,type,f,key,value,start,end\n';
    if (layout === 'table of events') this.#text = 'time,process,type,f,key,value\n';
  }

  *generateChunks(): Generator<string, void> {
    const { operations, clients } = this.#options;
    let underWay = 0;
    let idle = 0;
    while (this.#invoked < operations || underWay > 0) {
      // A client would wait forever for a lock whose holder has no operations left.
      if (idle > 1000 * this.#clients.length) break;
      const at = this.#random.integer(0, this.#clients.length - 1);
      const client = this.#clients[at] as SimulatedClientState;
      const object = this.#objects[Math.floor(at / clients)];
      if (object === undefined) throw new RangeError('a client has no simulated object');
      const { simulated, key } = object;
      idle++;
      const { call } = client;
      if (call === undefined) {
        if (this.#invoked >= operations || !this.#invokeOperation(client, object, at % clients))
          continue;
        underWay++;
      } else if (call.output === undefined && !this.#isCallLost(call)) {
        if (!simulated.tryTakeEffect(call)) continue;
      } else {
        this.#completeOperation(client, call, call.key ?? key);
        simulated.onCallEnded(call, this.#position - 1);
        client.call = undefined;
        underWay--;
        // Clients are saturated: the next operation starts at once.
        if (this.#invoked < operations && this.#invokeOperation(client, object, at % clients))
          underWay++;
      }
      idle = 0;
      this.#applyDelayedCrashedCall();
      if (this.#text.length >= OUTPUT_CHUNK_CHARS) yield this.#takeBufferedText();
    }
    yield this.#takeBufferedText();
  }

  #invokeOperation(
    client: SimulatedClientState,
    object: KeyedSimulatedObject,
    number: number,
  ): boolean {
    const { simulated, isChosen } = object;
    const { crashRate = 0, violationAt = Infinity, operations } = this.#options;
    const call = simulated.startCall({
      client: number,
      position: this.#position,
      isCrashed: crashRate > 0 && this.#random.float() < crashRate,
      isPlanting: isChosen && this.#invoked >= violationAt * operations,
    });
    if (call === undefined) return false;
    const { key = object.key } = call;
    this.#invoked++;
    client.call = call;
    this.#appendEventLine('invoke', client, key, call.f, call.input, false);
    for (const output of simulated.takeReadBurst?.() ?? []) {
      const reader = { process: BURST_READER_PROCESS, call: undefined, startedAt: 0 };
      this.#appendEventLine('invoke', reader, key, 'read', 'null', false);
      this.#appendEventLine('ok', reader, key, 'read', output, false);
    }
    // Half of the crashed operations take effect normally, a quarter later, and a quarter never.
    if (!call.isCrashed) return true;
    const fate = this.#random.float();
    if (fate < 0.5) return true;
    if (fate < 0.75) this.#lateCalls.push({ call, simulated });
    this.#lost.add(call);
    return true;
  }

  #isCallLost(call: SimulatedOperation): boolean {
    return call.isCrashed && this.#lost.has(call);
  }

  #completeOperation(client: SimulatedClientState, call: SimulatedOperation, key: string): void {
    if (call.isCrashed) {
      this.#appendEventLine('info', client, key, call.f, call.input, false);
      client.process = this.#processes++;
      this.#lost.delete(call);
    } else if (call.isFailed) {
      this.#appendEventLine('fail', client, key, call.f, call.input, false);
    } else {
      this.#appendEventLine('ok', client, key, call.f, call.output ?? 'null', call.isObservation);
    }
  }

  /** Occasionally lets a crashed operation take effect late. */
  #applyDelayedCrashedCall(): void {
    if (this.#lateCalls.length === 0 || this.#random.float() > 0.01) return;
    const [late] = this.#lateCalls.splice(this.#random.integer(0, this.#lateCalls.length - 1), 1);
    if (late !== undefined) late.simulated.tryTakeEffect(late.call);
  }

  #appendEventLine(
    type: string,
    client: SimulatedClientState,
    key: string,
    f: string,
    value: string,
    isObservation: boolean,
  ): void {
    const { layout } = this.#options;
    const { process } = client;
    this.#time += this.#random.integer(1_000, 100_000);
    const time = this.#time;
    const position = this.#position++;
    const applied = isObservation ? 'false' : '';
    if (typeof layout === 'object') {
      const fields = {
        ...EXTRA_JSON_FIELD_VALUES,
        index: position,
        time,
        type: `"${type}"`,
        process,
        f: `"${f}"`,
        key: key === '' ? '' : `"${key}"`,
        value,
        applied,
      };
      const members = layout.order.flatMap((name) =>
        fields[name] === '' ? [] : [`"${name}": ${fields[name]}`],
      );
      this.#text += `{${members.join(', ')}}\n`;
      return;
    }
    if (layout === undefined) {
      const named = key === '' ? '' : `"key":"${key}",`;
      this.#text +=
        `{"index":${position},"time":${time},"type":"${type}","process":${process},` +
        `"f":"${f}",${named}"value":${value}${applied === '' ? '' : `,"applied":${applied}`}}\n`;
      return;
    }
    const cell = value === 'null' ? '' : value.includes(',') ? `"${value}"` : value;
    if (layout === 'table of events') {
      this.#text += `${time},${process},${type},${f},${key},${cell}\n`;
    } else if (type === 'invoke') {
      client.startedAt = time;
    } else {
      this.#text += `${process},${type},${f},${key},${cell},${client.startedAt},${time}\n`;
    }
  }

  #takeBufferedText(): string {
    const text = this.#text;
    this.#text = '';
    return text;
  }
}

function createSimulatedObject(
  options: SingleObjectHistoryOptions,
  random: SeededRandomGenerator,
): SimulatedObject {
  switch (options.object) {
    case 'register':
      return createRegister(options, random);
    case 'kv':
      return new SimulatedKeyValueStore(random, options.storeKeys ?? 1);
    case 'queue':
      return new SimulatedQueue(random, new LostElement(options.isReordered));
    case 'stack':
      return new SimulatedStack(random, new LostElement(options.isReordered));
    case 'set':
      return new SimulatedSet(random, options.readShare ?? 0.0001);
    case 'lock':
      return new SimulatedLock();
    default:
      return assertNever(options.object);
  }
}
