import {
  COMMIT_OPERATIONS,
  formatPoint,
  isCommitSite,
  readSiteOfPoint,
  SITE_MOMENTS,
  type SiteFaultRequest,
  type SiteHit,
  type SiteUsage,
} from '../../contracts/storage.ts';
import { MILLISECOND } from '../../lib/duration.ts';
import type { Trap } from './protocol.ts';

/** A site is rare if the most frequent one occurs at least this many times as often. */
const RARITY_FACTOR = 10;
/** A site that has occurred this often needs no provocation. */
const COMMON_COUNT_MIN = 6;
/** Rare sites are many, so one of this many faults skips them. A random kill tests the others, but no error does. */
const FREQUENT_FIRST_PERIOD = { crash: 4, error: 2 };
/** This many errors hit the most frequent write first. A compaction often removes a torn write before a recovery reads it. */
const FIRST_FREQUENT_ERRORS = { shortWrite: 3, other: 1 };
/** After this many faults of a run, only one in each period waits to test a rare site again. */
const RARE_RETESTS = { faults: 16, period: 4 };
const WAIT_MS = { commit: 5_000, rare: 1_500, frequent: 300, any: 3_000, named: 10_000 };
export const RECOVERY_WAIT_MS = 5_000;
/** Stands for the sites that have not occurred yet. */
const UNKNOWN_SITES = '';

/** A trap, and how long the fault waits for it before it tries the next one. */
export interface TrapStage {
  readonly trap: Trap;
  readonly waitMs: number;
  /** The sites for which no later stage waits if this one times out. */
  readonly awaited?: readonly string[];
  /** Set if the stage waits for any untested point, or for these points, whose test is oldest. */
  readonly anyOf?: 'untested' | readonly string[];
}

const listPoints = (sites: readonly SiteUsage[]): readonly string[] =>
  sites.flatMap(({ site }) => SITE_MOMENTS.map((moment) => formatPoint({ site, moment })));

/**
 * Returns the sites of the files that a store neither syncs nor renames, although it syncs others.
 * They are often diagnostic logs, so the first fault of a run avoids them.
 */
function listSitesOfPlainLogs(sites: readonly SiteUsage[]): readonly SiteUsage[] {
  const fileOf = ({ site }: SiteUsage): string => site.replace(/^\S+ | after \S+$/g, '');
  const kept = new Set(sites.filter(({ site }) => /^(?:sync|rename)/.test(site)).map(fileOf));
  const syncs = sites.some(({ site, isOrdinary }) => isOrdinary && site.startsWith('sync'));
  return !syncs ? [] : sites.filter((one) => !kept.has(fileOf(one)));
}

export function listFrequentSites(sites: readonly SiteUsage[]): readonly SiteUsage[] {
  const countMax = Math.max(0, ...sites.map(({ count }) => count));
  return sites.filter(({ count }) => count * RARITY_FACTOR > countMax);
}

/**
 * Chooses the points for the faults of one action. A trap names the points to skip, so a site that
 * has never occurred before counts as rare and untested.
 */
export class SiteChooser {
  /** The tested points, the least recent first. */
  readonly #tested = new Set<string>();
  /** The untested sites for which a fault has waited in vain. */
  readonly #missed = new Set<string>();
  /** The tested points that have not occurred again in time, such as those of a repair. */
  readonly #dormant = new Set<string>();
  /** The first fault that waits for any untested point again. Each timeout doubles its number. */
  #untestedTurn = 0;
  #faults = 0;
  #hasHit = false;
  #hasEarlierRuns = false;

  /**
   * Lists the traps of a fault, in this order:
   *
   * 1. the sites that only the provocation of the fault reaches
   * 2. for a crash, the moment after each rename, truncation and removal
   * 3. the sites without a tested point, rare ones first
   * 4. the untested points
   * 5. the points whose test is oldest
   */
  listStages(request: SiteFaultRequest, sites: readonly SiteUsage[]): readonly TrapStage[] {
    const { action, point, random, provocationNs, isInRecovery = false } = request;
    this.#addTested(request.tested);
    const atLeast = (ms: number): number => Math.max(ms, (request.siteWaitNs ?? 0) / MILLISECOND);
    const error = action === 'kill' || action === 'power' ? undefined : action;
    // The moment before an operation is nearly that after the previous one, unless data is lost.
    const crashMoments =
      action === 'kill' ? SITE_MOMENTS.toReversed() : random.shuffle(SITE_MOMENTS);
    const moments = error === undefined ? crashMoments : (['before'] as const);
    const avoided = this.#hasHit || isInRecovery ? [] : listPoints(listSitesOfPlainLogs(sites));
    const skipping = (...skipped: readonly (readonly string[])[]): Trap => ({
      error,
      moments,
      skipped: [avoided, ...skipped].flat(),
    });
    if (point !== undefined)
      return [
        { trap: { error, only: point, moments, skipped: [] }, waitMs: atLeast(WAIT_MS.named) },
      ];
    const fallback = { trap: { error, moments, skipped: [] }, waitMs: WAIT_MS.any };
    const tested = [...this.#tested];
    if (isInRecovery) {
      const known = listPoints(sites.filter(({ isOrdinary }) => !isOrdinary));
      const isCovered = known.length > 0 && known.every((one) => this.#tested.has(one));
      const ordinary = listPoints(sites.filter(({ isOrdinary }) => isOrdinary));
      const trap = skipping(ordinary, isCovered ? random.shuffle(known).slice(1) : tested);
      return [{ trap, waitMs: RECOVERY_WAIT_MS }, fallback];
    }
    const frequentSites = listFrequentSites(sites);
    const frequent = listPoints(frequentSites);
    const rare = sites.filter((one) => !frequentSites.includes(one));
    const atOnce = (trap: Trap): TrapStage => ({ trap, waitMs: WAIT_MS.frequent });
    const turn = this.#faults++;
    const firstErrors = FIRST_FREQUENT_ERRORS[action === 'short-write' ? 'shortWrite' : 'other'];
    const isTested = (one: string): boolean => this.#tested.has(one);
    const writes = frequentSites
      .filter(({ site }) => site.startsWith('write '))
      .toSorted((a, b) => b.count - a.count)
      .map(({ site }) => ({ site, moment: 'before' }) as const)
      .filter((one) => !avoided.includes(formatPoint(one)));
    // The frequent sites of a log differ in their records, such as entries and commit marks.
    const untestedWrite = writes.find((one) => !isTested(formatPoint(one)));
    const isEarly = !this.#hasEarlierRuns && turn < firstErrors;
    if (error !== undefined && (isEarly || untestedWrite !== undefined)) {
      // Naming the site excludes those that have not occurred yet, such as the first snapshot.
      const trap = { ...skipping(listPoints(rare)), only: untestedWrite ?? writes[0] };
      return [{ trap, waitMs: WAIT_MS.any }, atOnce(skipping(tested)), fallback];
    }
    const ofTestedSites = this.#listPointsOfTestedSites();
    const waitFor = (trap: Trap, wanted: readonly SiteUsage[], waitMs: number, unknown = false) => {
      const names = [...wanted.map(({ site }) => site), ...(unknown ? [UNKNOWN_SITES] : [])];
      const awaited = names.filter((site) => !this.#missed.has(site));
      return awaited.length === 0 ? [] : [{ trap, waitMs: atLeast(waitMs), awaited }];
    };
    const common = listPoints(sites.filter(({ count }) => count >= COMMON_COUNT_MIN));
    const provoked =
      provocationNs === undefined
        ? []
        : [{ trap: skipping(common, tested), waitMs: provocationNs / MILLISECOND }];
    const commits = sites.filter(
      ({ site }) => isCommitSite(site) && !isTested(formatPoint({ site, moment: 'after' })),
    );
    const afterCommit = {
      ...skipping(tested),
      moments: ['after'],
      operations: COMMIT_OPERATIONS,
    } as const;
    const commitMs = commits.some(({ isOrdinary }) => isOrdinary) ? WAIT_MS.commit : WAIT_MS.rare;
    const period = FREQUENT_FIRST_PERIOD[error === undefined ? 'crash' : 'error'];
    const atNewFrequentSite = frequentSites.some((one) => !listPoints([one]).some(isTested));
    const untestedRare = rare.filter((one) => !listPoints([one]).some(isTested));
    const partlyTested = rare.filter(
      ({ site }) => !moments.every((moment) => isTested(formatPoint({ site, moment }))),
    );
    const retest = this.#chooseRetest(turn, frequent);
    return [
      ...provoked,
      ...(error === undefined ? waitFor(afterCommit, commits, commitMs) : []),
      ...(atNewFrequentSite && turn % period === period - 1
        ? [atOnce(skipping(ofTestedSites))]
        : []),
      ...waitFor(skipping(frequent, ofTestedSites), untestedRare, WAIT_MS.rare, true),
      ...(atNewFrequentSite ? [atOnce(skipping(ofTestedSites))] : []),
      ...waitFor(skipping(tested), partlyTested, WAIT_MS.rare),
      ...(turn < this.#untestedTurn
        ? []
        : [{ ...atOnce(skipping(tested)), anyOf: 'untested' } as const]),
      { trap: skipping(retest.skipped), waitMs: WAIT_MS.rare, anyOf: retest.oldest },
      fallback,
    ];
  }

  /** Returns the trap for a restart, which fires after an untested site that only restarts have reached. */
  chooseRecoveryTrap(sites: readonly SiteUsage[], tested: readonly string[] | undefined): Trap {
    this.#addTested(tested);
    const ordinary = listPoints(sites.filter(({ isOrdinary }) => isOrdinary));
    return { moments: ['after'], skipped: [...ordinary, ...this.#tested] };
  }

  recordHit(hit: SiteHit): void {
    this.#hasHit = true;
    this.#tested.delete(formatPoint(hit));
    this.#tested.add(formatPoint(hit));
    this.#dormant.delete(formatPoint(hit));
  }

  recordTimeout({ awaited = [], anyOf = [] }: TrapStage): void {
    if (anyOf === 'untested') this.#untestedTurn = 2 * (this.#faults - 1);
    else for (const point of anyOf) this.#dormant.add(point);
    for (const site of awaited) this.#missed.add(site);
  }

  /** Returns the tested points that are due again, and those that are not. */
  #chooseRetest(
    turn: number,
    frequent: readonly string[],
  ): Record<'oldest' | 'skipped', readonly string[]> {
    const recurring = [...this.#tested.difference(this.#dormant)];
    const rare = recurring.filter((one) => !frequent.includes(one));
    const isRareTurn = turn % RARE_RETESTS.period === 0 && rare.length > 0;
    const due =
      turn < RARE_RETESTS.faults
        ? recurring
        : recurring.filter((one) => rare.includes(one) === isRareTurn);
    const oldest = due.slice(0, Math.max(1, Math.floor(due.length / 2)));
    return { oldest, skipped: recurring.filter((one) => !oldest.includes(one)) };
  }

  #addTested(points: readonly string[] = []): void {
    this.#hasEarlierRuns ||= points.length > 0;
    for (const one of points) this.#tested.add(one);
  }

  #listPointsOfTestedSites(): readonly string[] {
    const sites = new Set(this.#tested.values().map(readSiteOfPoint));
    return [...sites].flatMap((site) =>
      SITE_MOMENTS.map((moment) => formatPoint({ site, moment })),
    );
  }
}
