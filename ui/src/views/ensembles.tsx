// The ensembles that the cluster runs as tasks, each with its members.
import { Fragment, h } from 'preact';
import { Ensemble } from '../data/shapes';
import { Asked, useAsked } from '../parts/page';
import { plain, Table } from '../parts/table';
import { to } from '../route';
import { capital, stop } from '../words';

// `stamp`: asked again when it changes. null: not at all.
export const useEnsembles = (stamp: unknown = 0): Asked<{ ensembles: Ensemble[] }> =>
  useAsked(stamp === null ? '' : '/synod/v1/ensembles', stamp, 2000);

export const StateOf = ({ ensemble }: { ensemble: Ensemble }) => (
  <small class={['Degraded', 'Failed'].includes(ensemble.state) ? 'trouble' : ''}>
    {ensemble.state}
  </small>
);

export function Members({ ensemble }: { ensemble: Ensemble }) {
  return (
    <Fragment>
      {ensemble.message && <p class="soft">{capital(stop(ensemble.message))}</p>}
      {ensemble.connect && <p class="mono wraps">{ensemble.connect}</p>}
      <Table
        label={`Members of ${ensemble.name}`}
        class="keys"
        rows={plain(ensemble.members, (member) => String(member.id))}
        stamp={(member) => JSON.stringify(member)}
        columns={[
          { head: 'Member', width: '110px' },
          { head: 'Role' },
          { head: 'Agent' },
          { head: 'Address', hide: true },
          { head: 'Version', hide: true },
        ]}
        cells={(member) => [
          `member-${member.id}`,
          <span class={['down', 'looking'].includes(member.role) ? 'trouble' : ''}>{member.role}</span>,
          member.agent_id ? <a href={to.agent(member.agent_id)}>{member.agent}</a> : '-',
          member.address || '-',
          member.version || '-',
        ]}
      />
    </Fragment>
  );
}

export function Ensembles() {
  const ensembles = useEnsembles().value?.ensembles ?? [];
  return (
    <Fragment>
      {ensembles.map((ensemble) => (
        <section key={ensemble.name} aria-label={`Ensemble ${ensemble.name}`}>
          <h2>
            Ensemble{' '}
            <a class="link" href={to.ensemble(ensemble.name)}>
              {ensemble.name}
            </a>{' '}
            <StateOf ensemble={ensemble} />
          </h2>
          <Members ensemble={ensemble} />
        </section>
      ))}
    </Fragment>
  );
}
