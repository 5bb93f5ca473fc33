// The services of one Compose project.
import { Fragment, h } from 'preact';
import { act } from '../data/ask';
import { projectOf } from '../data/listed';
import { App } from '../data/shapes';
import { Store } from '../data/store';
import { Act, Crumb, Hand } from '../parts/marks';
import { capital, lastOf, plural } from '../words';
import { Apps, sentence } from './overview';

// The same stored operations as those of `synod compose`.
function ProjectActions({ group, services }: { group: string; services: App[] }) {
  const name = services[0].project;
  const ids = services.map((app) => `/${app.name}`);
  return (
    <div class="acts">
      {['start', 'restart', 'stop'].map((verb) => (
        <Act
          key={verb}
          label={capital(verb)}
          right="change_apps"
          at={`/${group}`}
          text={`As synod compose ${verb}`}
          question={() => ({
            title: `${capital(verb)} ${name}`,
            text: `This applies to ${plural(ids.length, 'service')}. Their volumes, configs and secrets stay.`,
            go: `${capital(verb)} ${name}`,
            danger: verb !== 'start',
            run: async () => {
              await act('POST', '/synod/v1/projects/operations', { name, group: `/${group}`, [verb]: ids });
              return { text: `The ${verb} of ${name} has begun` };
            },
          })}
        />
      ))}
    </div>
  );
}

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
        {services.length > 0 && <ProjectActions group={group} services={services} />}
      </div>
      <div class="stack">
        {services.length > 0 && <Apps store={store} apps={services} />}
        <Hand>synod ps</Hand>
      </div>
    </Fragment>
  );
}
