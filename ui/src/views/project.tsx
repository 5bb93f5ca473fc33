// The services of one Compose project.
import { Fragment, h } from 'preact';
import { projectOf } from '../data/listed';
import { Store } from '../data/store';
import { Crumb, Hand } from '../parts/marks';
import { lastOf } from '../words';
import { Apps, sentence } from './overview';

export function ProjectView({ store, group }: { store: Store; group: string }) {
  const services = [...store.rows.apps.values()].filter((app) => projectOf(app) === group);
  return (
    <Fragment>
      <Crumb name={group} />
      <div class="title">
        <div>
          <h1>
            {services[0]?.project ?? lastOf(group)} <span class="soft">Compose project</span>
          </h1>
          <p class="soft">{services.length > 0 ? sentence(services) : 'It has no services'}.</p>
        </div>
      </div>
      <div class="stack">
        {services.length > 0 && <Apps store={store} apps={services} />}
        <Hand>synod ps</Hand>
      </div>
    </Fragment>
  );
}
