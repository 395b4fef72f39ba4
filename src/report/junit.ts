import { formatAnomalyCount } from './text/anomalies.ts';
import { exitCodeName } from './text/exit.ts';
import {
  type JunitTestSuite,
  suiteElement,
  type SuiteAttributes,
  toXmlToken,
} from './junit-elements.ts';
import type { ReportFileWriter } from './format.ts';
import { writeAtomically } from '../results/atomic-file.ts';
import { formatProgram } from '../results/program.ts';
import { isUncheckedBench } from './bench.ts';
import type { LoadedRunDirectory } from './record.ts';
import { formatManifestOptionValue } from './command-line.ts';
import { serializeXmlDocument } from './xml.ts';
import { selectSuite, SUITES } from './check-result.ts';
import { listCheckResults } from './check-results.ts';
import { viewVerdict } from './verdicts/index.ts';

export const junit: ReportFileWriter = {
  name: 'junit.xml',
  write: (path, record) => writeAtomically(path, junitXml(record)),
};

/**
 * Formats a run as JUnit XML, with one suite each for keys, node crashes, sanity checks,
 * thresholds, known failures and the run itself. It uses Ant's format, which Jenkins, GitLab and
 * GitHub actions also read. CI systems track suite and test case names over time, so they must not
 * change.
 */
export function junitXml(record: LoadedRunDirectory): string {
  const suites = (record.workloads ?? [record]).flatMap((one) =>
    listSuites(one).map((suite) => ({ suite, facts: suiteAttributes(one) })),
  );
  // The run may end, or fail to save its reports, after every workload has passed.
  const { workloads, outcome } = record;
  if (workloads?.every((one) => one.outcome?.exit !== outcome?.exit) === true) {
    const own = listSuites(record).filter(({ name }) => name === 'run');
    suites.push(...own.map((suite) => ({ suite, facts: suiteAttributes(record) })));
  }
  return serializeXmlDocument({
    name: 'testsuites',
    children: suites.map(({ suite, facts }, id) => suiteElement(suite, id, facts)),
  });
}

function listSuites(record: LoadedRunDirectory): readonly JunitTestSuite[] {
  const { verdict, statistics } = record;
  const results = listCheckResults(record);
  return SUITES.map((suite) => {
    const cases = selectSuite(results, suite).filter(({ name }) => name !== undefined);
    if (suite === 'history' && verdict !== undefined)
      return { name: viewVerdict(verdict).name, seconds: verdict.elapsedNs / 1e9, cases };
    const ns = suite === 'run' && statistics ? statistics.endNs - statistics.startNs : 0;
    return { name: suite, seconds: ns / 1e9, cases };
  }).filter(({ cases }) => cases.length > 0);
}

function suiteAttributes({
  manifest,
  outcome,
  verdict,
  bench,
}: LoadedRunDirectory): SuiteAttributes {
  const packageName = ['gong', manifest?.target, manifest?.workload]
    .filter((part) => part !== undefined)
    .map((part) => toXmlToken(part))
    .join('.');
  const properties = {
    'planted-bug': manifest?.plantedBug,
    program: manifest === undefined ? undefined : formatProgram(manifest),
    seed: manifest?.seed,
    nodes: manifest?.nodes,
    model: isUncheckedBench(manifest) ? undefined : manifest?.model,
    isolation: manifest?.isolation,
    'strongest-isolation': (verdict && viewVerdict(verdict).strongest) || undefined,
    anomalies: outcome?.anomalies?.map(formatAnomalyCount).join(', ') || undefined,
    nemesis:
      manifest === undefined ? undefined : formatManifestOptionValue(manifest.config, 'nemesis'),
    omissions: bench?.omissions?.join(' ') || undefined,
    gong: manifest?.gong,
    exit: outcome === undefined ? undefined : `${outcome.exit} ${exitCodeName(outcome.exit)}`,
  };
  return { packageName, startedAt: manifest?.startedAt, properties };
}
