// The ensembles that the cluster runs as tasks, each with its members.
import { Fragment, h } from 'preact';
import { useAsked } from '../parts/page';
import { plain, Table } from '../parts/table';
import { to } from '../route';
import { capital, stop } from '../words';

interface Member {
  id: number;
  app: string;
  agent: string;
  address: string;
  role: string;
  version: string;
}

interface Ensemble {
  name: string;
  state: string;
  message: string;
  connect: string;
  members: Member[];
  adoption?: { phase: string } | null;
}

function Members({ ensemble }: { ensemble: Ensemble }) {
  return (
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
        <a class="link" href={to.app(member.app)}>
          member-{member.id}
        </a>,
        <span class={['down', 'looking'].includes(member.role) ? 'trouble' : ''}>{member.role}</span>,
        member.agent || '-',
        member.address || '-',
        member.version || '-',
      ]}
    />
  );
}

export function Ensembles() {
  const ensembles = useAsked<{ ensembles: Ensemble[] }>('/synod/v1/ensembles', 0, 2000).value?.ensembles ?? [];
  return (
    <Fragment>
      {ensembles.map((ensemble) => (
        <section key={ensemble.name} aria-label={`Ensemble ${ensemble.name}`}>
          <h2>
            Ensemble {ensemble.name}{' '}
            <small class={['Degraded', 'Failed'].includes(ensemble.state) ? 'trouble' : ''}>
              {ensemble.state}
              {ensemble.adoption ? `; the cluster’s state (${ensemble.adoption.phase})` : ''}
            </small>
          </h2>
          {ensemble.message && <p class="soft">{capital(stop(ensemble.message))}</p>}
          {ensemble.connect && <p class="mono">{ensemble.connect}</p>}
          <Members ensemble={ensemble} />
        </section>
      ))}
    </Fragment>
  );
}
