// What an app was: what each version changed, by whom, how it fared, and the way back to it.
import { Fragment, h } from 'preact';
import { goingBack, rollBack } from '../actions';
import { placeOfApp } from '../data/rights';
import { Version, WholeApp } from '../data/shapes';
import { fieldSaid } from '../plan';
import { capital, fully, when } from '../words';
import { onlyScales } from './last_change';
import { Act } from './marks';
import { whoSaid } from './page';
import { Column, plain, Table } from './table';

export const statusOf = (version: Version): string => capital(version.mark ?? '');

const Changes = ({ version }: { version: Version }) => (
  <Fragment>
    {version.changes.map(({ field, from, to: now }, at) => (
      <Fragment>
        {at > 0 && ', '}
        {fieldSaid(field)} {from && <del>{from}</del>} {now ? <ins>{now}</ins> : 'removed'}
      </Fragment>
    ))}
    {version.changes.length === 0 && (version.first ? 'initial version' : 'restarted')}
  </Fragment>
);

// One that never ran is no way back, nor is another number of instances or what runs already.
function WayTo({ app, version }: { app: WholeApp; version: Version }) {
  const current = app.versions?.find((one) => one.runs);
  if (version.runs) {
    return <span class="soft">{app.instances === 0 ? 'stopped' : app.changing ? 'desired' : 'current'}</span>;
  }
  const neverRan = version.mark !== 'stable' && version.fared?.ran === false;
  if (neverRan || version.number === current?.number || onlyScales(version)) {
    return <span class="soft">-</span>;
  }
  const name = `v${version.number}`;
  const text = `Rolls ${app.name} back to its definition of ${fully(version.at_ms)}`;
  return version.mark === 'failed' ? (
    <Act
      small
      label="Roll back"
      right="change_apps"
      at={placeOfApp(app.name)}
      text={text}
      question={() => goingBack(app.name, version)}
    />
  ) : (
    <Act
      small
      label="Roll back"
      right="change_apps"
      at={placeOfApp(app.name)}
      text={text}
      now={() => rollBack(app.name, version.version, name)}
    />
  );
}

export function Versions({ app, now }: { app: WholeApp; now: number }) {
  const versions = app.versions ?? [];
  const columns: Column<Version>[] = [
    { head: 'Version', width: '72px' },
    { head: 'Changes' },
    { head: 'By', width: '130px', hide: true },
    { head: 'When', width: '76px', hide: true },
    { head: 'Status', width: '150px', hide: true },
    { head: 'Roll back', width: '96px', num: true },
  ];
  return versions.length === 0 ? null : (
    <section>
      <h2>Versions</h2>
      <Table
        label={`Versions of ${app.name}`}
        class="keys"
        columns={columns}
        rows={plain(versions, (v) => v.version)}
        stamp={(v) => `${new Date(now).toDateString()} ${statusOf(v)}`}
        cells={(v) => [
          v.runs ? <b>v{v.number}</b> : `v${v.number}`,
          <span>
            <Changes version={v} />
            <small class="only-phone">
              {' '}
              {v.by ? `${whoSaid(v.by)}, ` : ''}
              {when(v.at_ms, now)}
              {statusOf(v) && `, ${statusOf(v)}`}
            </small>
          </span>,
          <span class="soft">{v.by ? whoSaid(v.by) : '-'}</span>,
          <time title={fully(v.at_ms)}>{when(v.at_ms, now)}</time>,
          <span class={v.mark === 'failed' ? 'trouble' : 'soft'} title={v.mark_message}>
            {statusOf(v)}
          </span>,
          <WayTo app={app} version={v} />,
        ]}
      />
    </section>
  );
}
