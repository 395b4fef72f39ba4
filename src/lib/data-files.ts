/** Files of a process or of a language runtime. */
const RUNTIME_FILE =
  /(?:^|[/.])(?:pid|lock|sock|pyc|so|jar)$|\/(?:hsperfdata_[^/]*|__pycache__|\.cache|lost\+found)\//i;
/** A write-ahead log may have the directory and the extension of a diagnostic log. */
const DATA_LOG =
  /(?:\b|_)(?:wal|raft|journal|commit(?:log)?|redo|txn|binlog|oplog|aof|segment)(?![a-z])|\/\d+(?:\.\w+)?$|\.(?:db|dat|sst|bin)$/i;
const DIAGNOSTIC_LOG = [
  /^\/var\/log\/|\/logs\//,
  /\/log\/.*\.(?:log|txt)\b/,
  /\.(?:out|err)$/,
  /(?:\b|_)(?:access|app|audit|console|debug|errors?|gc|info|node|out|output|requests?|server|slow|std(?:out|err)|trace)(?![a-z])[^/]*\.(?:log|txt)\b/i,
];

/** Returns false if the path of a file shows that it holds no data of a store. */
export function mayHoldData(file: string): boolean {
  const path = file.startsWith('/') ? file : `/${file}`;
  if (RUNTIME_FILE.test(path)) return false;
  return DATA_LOG.test(path) || !DIAGNOSTIC_LOG.some((pattern) => pattern.test(path));
}
