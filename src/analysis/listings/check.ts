/**
 * Checks the listings of an object store. A listing takes several requests, so it is no snapshot: it
 * may show any subset of the uploads that it overlaps, and of those with an unknown outcome.
 */
import type { Operation } from '../../../checker/index.ts';
import { asArrayOrEmpty } from '../../../checker/internal.ts';
import { formatDuration } from '../../lib/duration.ts';
import { usageError } from '../../lib/failure-message.ts';
import { plural } from '../../lib/text.ts';
import { FINAL_READS_EVENT_NAME, type HistoryFindings } from '../../results/eventual.ts';
import { AnomalyCollector, formatValue, toReportedOperation } from '../eventual/anomalies.ts';
import { listOperations, readerOf } from '../eventual/history.ts';
import { identify } from '../eventual/rules.ts';
import type { LoadedHistory } from '../histories/read.ts';
import { createLineMapper } from '../judge/choose-model.ts';

const WORDS = { property: 'listed', kept: 'LISTINGS CORRECT', broken: 'LISTINGS WRONG' };

/** Most serious first. */
const CATALOG = {
  'unwritten-object': {
    kind: 'value-never-written',
    title: 'Listed object that no client uploaded',
    typicalCause: 'the store ignores the prefix of a listing, or garbles a name',
  },
  'lost-object': {
    kind: 'lost-write',
    title: 'Object missing from a final listing',
    typicalCause:
      'the store acknowledges an upload before it has stored the object or its index entry, or a page ends at the wrong name',
  },
  'failed-upload': {
    kind: 'failed-write-visible',
    title: 'Listed object whose upload failed',
    typicalCause: 'the store returns a definite error for an upload whose outcome is unknown',
  },
  'repeated-object': {
    kind: 'duplicate',
    title: 'Object listed twice',
    typicalCause: 'a page starts at a position, which an upload has moved, instead of after a name',
  },
  'unlisted-object': {
    kind: 'stale-or-lost',
    title: 'Object missing from a listing',
    typicalCause: 'the index of the store lags, or the store has lost the object',
  },
  'stale-listing': {
    kind: 'stale-read',
    title: 'Object missing from a listing, but listed later',
    typicalCause: 'the store serves listings from a cache, or from an index or a replica that lags',
  },
} as const;

type Anomalies = AnomalyCollector<keyof typeof CATALOG>;

/** The operations on one key, which is the common prefix of its objects. In the order of invocation. */
interface Folder {
  readonly key: string | undefined;
  readonly uploads: readonly Operation[];
  readonly failedUploads: readonly Operation[];
  readonly listings: readonly Operation[];
}

/** @throws UserError (`usage`, GONG-E392) if the history has other operations than `upload` and `list` */
export function judgeListings(
  history: LoadedHistory,
  checkBudget: () => void = () => {},
): HistoryFindings {
  const operations = listOperations(history.columns);
  operations.forEach(requireListingOperation);
  const failed = new Set(listOperations(history.columns.refused));
  const finalNs = history.nemesis.findLast(({ f }) => f === FINAL_READS_EVENT_NAME)?.time;
  const anomalies = new AnomalyCollector(CATALOG);
  let [listings, demanding] = [0, 0];
  for (const [key, all] of Map.groupBy([...operations, ...failed], (one) => one.key)) {
    checkBudget();
    const folder: Folder = {
      key,
      uploads: all.filter((one) => one.f === 'upload' && !failed.has(one)),
      failedUploads: all.filter((one) => one.f === 'upload' && failed.has(one)),
      listings: all.filter(({ f, outcome }) => f === 'list' && outcome === 'ok'),
    };
    findSurplusObjects(folder, anomalies);
    demanding += findMissingObjects(folder, finalNs ?? Infinity, anomalies, checkBudget);
    listings += folder.listings.length;
  }
  const lineOf = createLineMapper(history);
  const acknowledged = operations.filter(({ f, outcome }) => f === 'upload' && outcome === 'ok');
  return {
    words: WORDS,
    diagnosis: 'listing-anomaly',
    subject: `${plural(listings, 'listing')} of ${plural(acknowledged.length, 'object')}`,
    anomalies: anomalies.list((one) => toReportedOperation(one, lineOf(one.id), failed.has(one))),
    ...(demanding === 0 && { undecided: 'no listing began after an acknowledged upload' }),
  };
}

function requireListingOperation({ f, outcome, output }: Operation): void {
  const hasList = outcome !== 'ok' || output === null || Array.isArray(output);
  if (f === 'upload' || (f === 'list' && hasList)) return;
  throw usageError({
    code: 'GONG-E392',
    what: `the model listing does not apply to this ${f} operation`,
    why: 'its operations are upload, with the name of an object, and list, which returns a list of names',
    fix: 'correct the operation, or choose another model with --model',
  });
}

function findSurplusObjects(folder: Folder, anomalies: Anomalies): void {
  const { key, listings } = folder;
  const byName = (all: readonly Operation[]) => Map.groupBy(all, ({ input }) => identify(input));
  const [uploads, failedUploads] = [byName(folder.uploads), byName(folder.failedUploads)];
  for (const listing of listings) {
    const seen = new Set<unknown>();
    for (const name of asArrayOrEmpty(listing.output)) {
      const id = identify(name);
      const [upload, failed] = [uploads, failedUploads].map((all) =>
        all.get(id)?.find(({ invoke }) => invoke < listing.return),
      );
      const report = (anomaly: keyof typeof CATALOG, ending: string): void => {
        const sentence = `a listing on ${readerOf(listing)} returned the object ${formatValue(name)}${ending}`;
        const operations = [upload ?? failed, listing];
        anomalies.add(anomaly, () => ({ key, sentence, operations }), undefined, key);
      };
      if (seen.has(id)) report('repeated-object', ' twice');
      else if (upload === undefined && failed !== undefined)
        report('failed-upload', ', whose upload had failed');
      else if (upload === undefined) report('unwritten-object', ', which no client had uploaded');
      seen.add(id);
    }
  }
}

/** Returns the number of objects that some listing had to contain. */
function findMissingObjects(
  { key, uploads, listings }: Folder,
  finalNs: number,
  anomalies: Anomalies,
  checkBudget: () => void,
): number {
  const contents = new Map(
    listings.map((one) => [one, new Set(asArrayOrEmpty(one.output).map(identify))]),
  );
  // A node that catches up during the final reads has lost nothing.
  const lastOfNodes = new Map(listings.map((one) => [one.node, one]));
  const finals = [...lastOfNodes.values()].filter(({ invokeTime }) => invokeTime >= finalNs);
  let demanded = 0;
  for (const upload of uploads) {
    checkBudget();
    const id = identify(upload.input);
    const has = (listing: Operation): boolean => contents.get(listing)?.has(id) === true;
    const due = listings.filter(({ invoke }) => upload.outcome === 'ok' && upload.return < invoke);
    if (due.length > 0) demanded++;
    const misses = due.filter((one) => !has(one));
    const [first, last] = [misses[0], misses.at(-1)];
    if (first === undefined || last === undefined) continue;
    const final = finals.find((one) => misses.includes(one));
    const later = final ? undefined : listings.find((one) => one.invoke > last.return && has(one));
    const anomaly = final ? 'lost-object' : later ? 'stale-listing' : 'unlisted-object';
    const listing = final ?? first;
    const age = formatDuration(listing.invokeTime - upload.returnTime);
    const sentence = `a listing on ${readerOf(listing)} lacks the object ${formatValue(upload.input)}, although it began ${Number.isFinite(listing.invokeTime) ? `${age} ` : ''}after the upload was acknowledged`;
    const operations = [upload, later, listing];
    anomalies.add(anomaly, () => ({ key, sentence, operations }), later ? undefined : upload, key);
  }
  return demanded;
}
