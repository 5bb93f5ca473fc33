// Quorum, servers, znodes. A lock names its holder and who waits.
import { Fragment, h } from 'preact';
import { Coordinator } from '../data/shapes';
import { hasQuorum, Store } from '../data/store';
import { Act, Hand, Waiting } from '../parts/marks';
import { useAsked } from '../parts/page';
import { plain, Table } from '../parts/table';
import { to } from '../route';
import { bytes, capital, fully, plural, stop, when } from '../words';
import { Ensembles } from './ensembles';
import { Tree } from './tree';
import { creatingBelow, deleting, editing, join, pathOfZnode, Znode } from './znodes';

const writeOf = (zxid: string) => Number(BigInt(zxid || '0x0') & 0xffffffffn);
const termOf = (zxid: string) => BigInt(zxid || '0x0') >> 32n;

// Writes that it has not seen yet; null in another term of leadership.
export function behind(server: Coordinator, most: string): number | null {
  return termOf(server.zxid) === termOf(most) ? writeOf(most) - writeOf(server.zxid) : null;
}

const says: Record<string, string> = {
  leader: 'leader',
  follower: 'follower',
  observer: 'observer',
  standalone: 'standalone',
  electing: 'looking for a leader',
  unreachable: 'unreachable',
};

function Servers({ servers }: { servers: Coordinator[] }) {
  const most = servers.reduce((max, server) => (BigInt(server.zxid || '0x0') > BigInt(max) ? server.zxid : max), '0x0');
  const late = (server: Coordinator) => {
    const writes = behind(server, most);
    return ['leader', 'standalone'].includes(server.state)
      ? '-'
      : server.state === 'unreachable' || writes === null
        ? 'unknown'
        : plural(writes, 'write');
  };
  return (
    <Table
      label="Servers"
      class="keys"
      rows={plain(servers, (server) => server.address)}
      stamp={() => most}
      columns={[
        { head: 'Server', width: '110px' },
        { head: 'State' },
        { head: 'Lag', width: '20%' },
        { head: 'fsync p99', width: '18%', hide: true },
        { head: 'Connections', width: '18%', hide: true },
      ]}
      cells={(server) => [
        <b title={server.address}>{server.name}</b>,
        <span class={server.state === 'unreachable' ? 'trouble' : ''}>{says[server.state] ?? server.state}</span>,
        late(server),
        server.fsync_p99_ms > 0 ? `${server.fsync_p99_ms.toFixed(1)} ms` : '-',
        server.state === 'unreachable' ? '-' : server.connections,
      ]}
    />
  );
}

const whoIs = (node: { owner: string; client?: string } | undefined) =>
  node ? `session ${node.owner}${node.client ? ` of ${node.client}` : ''}` : '';

function Recipe({ node }: { node: Znode }) {
  const recipe = node.recipe;
  if (!recipe) {
    return null;
  }
  const line = [recipe.holder, ...recipe.waits].filter(Boolean);
  const name = (child: string) => (
    <a class="link" href={to.znode(join(node.path, child))}>
      {child}
    </a>
  );
  return (
    <Fragment>
      <p class="why">
        {recipe.holder ? (
          <Fragment>
            <b>held</b> by {name(recipe.holder)}; {plural(recipe.waits.length, 'waits', 'wait')} behind it.{' '}
          </Fragment>
        ) : (
          <b>{recipe.kind.replace(/_/g, ' ')}</b>
        )}{' '}
        {capital(stop(recipe.text))}
      </p>
      {recipe.holder && (
        <section>
          <h2>Waiters</h2>
          <ol class="life queue">
            {line.slice(0, 8).map((child, at) => (
              <li class={at > 0 ? 'w' : ''}>
                {name(child)}
                <small>
                  {[at === 0 ? 'holds' : at === 1 ? 'next' : '', whoIs(node.children.find((one) => one.name === child))]
                    .filter(Boolean)
                    .join(', ')}
                </small>
              </li>
            ))}
            {line.length > 8 && <li class="w">{line.length - 8} more</li>}
          </ol>
        </section>
      )}
    </Fragment>
  );
}

function Detail({ path, stamp, now }: { path: string; stamp: unknown; now: number }) {
  const asked = useAsked<Znode>(pathOfZnode(path), stamp, 2000);
  const node = asked.value;
  if (!node) {
    return (
      <div class="detail">
        <h1 class="mono path">{path}</h1>
        <Waiting what="the znode" trouble={asked.trouble} />
      </div>
    );
  }
  const lost = asked.trouble;
  return (
    <div class="detail stack">
      <div class="title">
        <div>
          <h1 class="mono path">{path}</h1>
          {lost && <p class="trouble">{lost}</p>}
        </div>
        <div class="acts">
          <Act
            label="Edit"
            right="change_znodes"
            text={`Edits its data, if it is still at version ${node.stat.version}`}
            question={() => editing(node)}
          />
          <Act label="New child" right="change_znodes" text="Creates a child znode" question={() => creatingBelow(node)} />
          {path !== '/' && (
            <Act label="Delete" right="change_znodes" text="Deletes the znode" question={() => deleting(node)} />
          )}
        </div>
      </div>
      <Recipe node={node} />
      <div>
        <h2>
          Data{' '}
          <small>
            {bytes(node.stat.size)}
            {node.encoding === 'base64' && node.stat.size > 0 ? ', binary, shown as base64' : ''}
            {node.cut ? ', the first 64 KiB' : ''}
          </small>
        </h2>
        {node.data && (
          <div class="sheet">
            <pre tabIndex={0} aria-label="Data">
              {node.data}
            </pre>
          </div>
        )}
      </div>
      <dl>
        <dt>Modified</dt>
        <dd title={fully(node.stat.changed_at_ms)}>
          {node.stat.changed_at_ms ? when(node.stat.changed_at_ms, now) : 'never'}, version {node.stat.version}, zxid{' '}
          {node.stat.zxid}
        </dd>
        {node.stat.owner !== '0x0' && (
          <Fragment>
            <dt>Ephemeral owner</dt>
            <dd>{whoIs(node.stat)}</dd>
          </Fragment>
        )}
        <dt>Children</dt>
        <dd>{node.stat.children}</dd>
        <dt>ACL</dt>
        <dd>
          {node.acl
            .map((entry) => `${entry.scheme === 'world' ? 'everybody' : `${entry.scheme}:${entry.id}`} ${entry.may}`)
            .join(', ')}
        </dd>
      </dl>
      <Hand>{`synod zk get ${path}`}</Hand>
    </div>
  );
}

function EtcdUsage({ etcd }: { etcd: NonNullable<Coordinator['etcd']> }) {
  const quota = etcd.quota_bytes > 0 ? ` of ${bytes(etcd.quota_bytes)}` : '';
  return (
    <div class="soft">
      etcd: {plural(etcd.keys, 'key')}, {bytes(etcd.size_bytes)}
      {quota}.{' '}
      {etcd.alarms.length > 0 && <span class="trouble">Alarm {etcd.alarms.join(', ')} is active: puts fail.</span>}
    </div>
  );
}

export function Coordination({ store, path }: { store: Store; path: string }) {
  const quorum = store.facts.quorum;
  const servers = [...store.rows.coordinators.values()];
  const leader = servers.find((server) => server.state === 'leader' || server.state === 'standalone');
  const flush =
    quorum && quorum.fsync_p99_ms > 0 ? `Writes are flushed within ${quorum.fsync_p99_ms.toFixed(1)} ms (p99). ` : '';
  // The zxid of the whole tells that something was written.
  const stamp = quorum?.zxid;
  return (
    <Fragment>
      <div class="title">
        <div>
          <h1>
            {!quorum
              ? 'Coordination'
              : hasQuorum(store.facts)
                ? `${quorum.alive} of ${quorum.of} are up${leader ? `, ${leader.name} is the leader` : ''}`
                : `No quorum: ${quorum.alive} of ${quorum.of} are up`}
          </h1>
          {quorum && (
            <div class="soft">
              {flush}
              {plural(quorum.znodes, 'znode')}, {plural(quorum.sessions, 'session')}. It holds the masters’ election and the cluster state.
            </div>
          )}
          {leader?.etcd && <EtcdUsage etcd={leader.etcd} />}
        </div>
      </div>
      <div class="stack">
        {servers.length > 0 && <Servers servers={servers} />}
        <Ensembles />
        <div class="sheet znodes">
          <Tree path={path} stamp={stamp} />
          <Detail key={path} path={path} stamp={stamp} now={store.now()} />
        </div>
      </div>
    </Fragment>
  );
}
