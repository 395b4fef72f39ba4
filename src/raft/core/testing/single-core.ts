import { assert } from '../../../lib/assert.ts';
import { makeRandom } from '../../../lib/prng.ts';
import { makeConfiguration } from '../configuration.ts';
import type { CoreConfig } from '../core-config.ts';
import { makeRaftCore, type RaftCore, type RestoredState } from '../core.ts';
import { LOG_START } from '../log.ts';
import { PAPER_RULES } from '../rules.ts';
import {
  type RaftCoreInput,
  type Message,
  nodeId,
  type Ready,
  toTerm,
  type Configuration,
} from '../types.ts';
import { messageFrom, voteResponse } from './messages.ts';
import { ELECTION_TIMEOUT_RANGE_NS, TEST_CORE_SETTINGS } from './network.ts';

export const THREE_NODE_CONFIGURATION: Configuration = makeConfiguration(
  ['n1', 'n2', 'n3'].map(nodeId),
);

/** A test fixture with a single core, `n1` of three, and a manual clock. */
export class SingleCoreFixture {
  readonly core: RaftCore;
  nowNs = 0;
  ready: Ready;

  constructor(restored: Partial<RestoredState> = {}, config: Partial<CoreConfig> = {}) {
    const entries = restored.entries ?? [];
    this.core = makeRaftCore({
      config: {
        ...TEST_CORE_SETTINGS,
        id: nodeId('n1'),
        configuration: THREE_NODE_CONFIGURATION,
        catchUpTimeoutNs: 10 * ELECTION_TIMEOUT_RANGE_NS.maxNs,
        ...config,
      },
      rules: PAPER_RULES,
      random: makeRandom('lone'),
      restored: {
        hardState: { term: entries.at(-1)?.term ?? toTerm(0), votedFor: undefined },
        base: LOG_START,
        entries,
        ...restored,
      },
      nowNs: 0,
    });
    this.ready = this.core.step([], 0);
  }

  step(...inputs: readonly RaftCoreInput[]): Ready {
    this.ready = this.core.step(inputs, this.nowNs);
    return this.ready;
  }

  advanceClock(ns: number): Ready {
    this.nowNs += ns;
    return this.step({ type: 'tick' });
  }

  /** Makes all writes durable. */
  markWritesDurable(): Ready {
    return this.step({ type: 'synced', write: this.ready.write ?? Infinity });
  }

  /** Wins the next term with the vote of `n2` and syncs the no-op entry. */
  winElection(): Ready {
    this.advanceClock(ELECTION_TIMEOUT_RANGE_NS.maxNs);
    this.step(messageFrom('n2', voteResponse(this.ready.term + 1, true, true)));
    this.step(messageFrom('n2', voteResponse(this.ready.term, true)));
    assert(this.ready.role === 'leader', 'two of three votes must elect the node');
    return this.markWritesDurable();
  }

  /** Returns the messages that the last step sent to the node. */
  messagesTo(name: string): Message[] {
    return this.ready.messages.flatMap((envelope) =>
      envelope.to === nodeId(name) ? [envelope.message] : [],
    );
  }
}
