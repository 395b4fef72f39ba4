/** A public report, as a Markdown link needs it. */
export interface BugReport {
  readonly name: string;
  readonly url: string;
}

/** A published bug of a real system that a directed command reproduces. */
export interface PublishedBug {
  readonly id: string;
  readonly report: BugReport;
  readonly symptom: string;
  /** The value of `--target`. For `mysql@VERSION`, the benchmark starts the server itself. */
  readonly affected: string;
  /** A release with the fix, if a source has one. */
  readonly fixed?: string;
  /** The other flags of `gong run`. */
  readonly flags: string;
  /** The level for `gong check`, if Gong's run checks a weaker one than the report expects. */
  readonly isolation?: string;
  /** These distinguish the bug from others. All must match the summary of the failed workload. */
  readonly evidence: readonly RegExp[];
  /** Why a hunt without options cannot find the bug. */
  readonly whyNoHunt?: string;
}

const etcd = (number: number): BugReport => ({
  name: `etcd#${number}`,
  url: `https://github.com/etcd-io/etcd/issues/${number}`,
});
const nats = (number: number): BugReport => ({
  name: `nats-server#${number}`,
  url: `https://github.com/nats-io/nats-server/issues/${number}`,
});
const mariadb = (number: number): BugReport => ({
  name: `MDEV-${number}`,
  url: `https://jira.mariadb.org/browse/MDEV-${number}`,
});
const jepsen = (name: string): BugReport => ({
  name: `Jepsen, ${name}`,
  url: `https://jepsen.io/analyses/${name.toLowerCase().replace(' ', '-')}`,
});

export const PUBLISHED_BUGS: readonly PublishedBug[] = [
  {
    id: 'etcd-14370',
    report: etcd(14_370),
    symptom: 'A single node loses an acknowledged write in a crash',
    affected: 'etcd@3.4.3',
    fixed: 'etcd@3.4.23',
    flags:
      '--nodes 1 --workload set --nemesis kill,crash-point --nemesis-interval 2s --duration 90s --stop-on-violation',
    evidence: [/ on 1 etcd node/, /(missing after|lost in) a restart/],
  },
  {
    id: 'etcd-11456',
    report: etcd(11_456),
    symptom: 'A lock is granted after its lease has expired',
    affected: 'etcd@3.4.3',
    fixed: 'etcd@3.5.30',
    flags:
      '--nodes 1 --workload lock --set etcd.locks=service --set etcd.electionTimeout=300ms --set etcd.heartbeatInterval=30ms --operation-timeout 4s --duration 60s --stop-on-violation',
    // The token is the revision of the holder's key, which the expiry has deleted.
    evidence: [/etcd\.locks=service/, /token 0\b/],
  },
  {
    id: 'etcd-12291',
    report: etcd(12_291),
    symptom: 'A lease expires late after the clock steps back',
    affected: 'etcd@3.4.23',
    fixed: 'etcd@3.5.30',
    flags:
      '--nodes 1 --workload lease --set etcd.electionTimeout=300ms --set etcd.heartbeatInterval=30ms --nemesis clock:one=-1h --fault-duration 6s --nemesis-interval 8s --duration 15s',
    evidence: [/clock:/, /Lease ended late/],
  },
  {
    id: 'etcd-15220',
    report: etcd(15_220),
    symptom: 'A progress notification overtakes the events of a watch',
    affected: 'etcd@3.4.23',
    fixed: 'etcd@3.5.30',
    flags:
      '--nodes 1 --workload kubernetes --set etcd.progressRequests=true --rate 200/s --duration 20s --stop-on-violation',
    evidence: [/after a bookmark for revision/],
  },
  {
    id: 'etcd-15271',
    report: etcd(15_271),
    symptom: 'A watch repeats old events after a snapshot',
    affected: 'etcd@3.4.23',
    fixed: 'etcd@3.5.30',
    flags:
      '--nodes 3 --workload watch --set etcd.snapshotCount=100 --set workload.keys=1 --set workload.elements=10000 --set workload.readShare=0.05 --key-ops 20000 --concurrency 15 --schedule docs/examples/follower-needs-snapshot.json --duration 30s --stop-on-violation',
    evidence: [/partition:/, /Watch received an event twice/],
  },
  {
    id: 'etcd-18089',
    report: etcd(18_089),
    symptom: 'A compaction at a deletion drops the event',
    affected: 'etcd@3.4.23',
    fixed: 'etcd@3.5.30',
    flags:
      '--nodes 1 --workload kubernetes --nemesis compact --nemesis-interval 3s --rate 300/s --duration 90s --stop-on-violation',
    evidence: [/compact/, /without an event for .* deleted /],
  },
  {
    id: 'postgres-g2',
    report: jepsen('PostgreSQL 12.3'),
    symptom: 'G2-item at `serializable`',
    affected: 'postgres@12.3',
    fixed: 'postgres@15',
    flags:
      '--workload list-append --set workload.keyWrites=4 --set workload.keys=10 --concurrency 30 --duration 90s --stop-on-violation',
    evidence: [/anomalies that serializable forbids: G2-item( \(write skew\))?\n/],
  },
  {
    id: 'nats-4320',
    report: nats(4320),
    symptom: 'An update succeeds although its revision is outdated',
    affected: 'nats@2.9.10',
    fixed: 'nats@2.10.27',
    flags: '--workload register --set workload.readShare=0.2 --duration 15s',
    evidence: [/Model cas-register/, /Update of an overwritten value/],
  },
  {
    id: 'nats-7564',
    report: nats(7564),
    symptom: 'A power failure loses acknowledged writes',
    affected: 'nats@2.15.1',
    flags: '--workload queue --nemesis power:all --nemesis-interval 35s --rate 30/s --duration 45s',
    evidence: [/lost power/, /writes lost in a restart|vanished/],
    whyNoHunt: 'NATS documents the loss',
  },
  {
    id: 'mysql-repeatable-read',
    report: jepsen('MySQL 8.0.34'),
    symptom: 'Lost updates and G-single at `repeatable-read`',
    affected: 'mysql@8.0.33',
    flags: '--workload list-append --isolation repeatable-read --duration 10s',
    isolation: 'repeatable-read',
    evidence: [/^lost-update violates/m, /^G-single violates/m],
    whyNoHunt: 'Gong does not start MySQL',
  },
  {
    id: 'galera-38977',
    report: mariadb(38_977),
    symptom: 'Galera loses updates between nodes',
    affected: 'mariadb@11.8',
    flags:
      '--nodes 3 --concurrency 3 --isolation repeatable-read --set workload.length=12 --duration 15s',
    isolation: 'snapshot-isolation',
    evidence: [/^lost-update violates/m],
    whyNoHunt: 'Not run: a default hunt has one server',
  },
];
