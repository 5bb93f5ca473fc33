// One managed ensemble and its actions. Its members' apps only reserve resources, so they have no view of their own.
import { Fragment, h } from 'preact';
import { act, pathOf } from '../data/ask';
import { placeOfApp } from '../data/rights';
import { Ensemble } from '../data/shapes';
import { Act, Crumb, Hand, Waiting } from '../parts/marks';
import { More } from '../parts/menu';
import { Question } from '../parts/page';
import { goOn, to } from '../route';
import { amount, lastOf, mebibytes } from '../words';
import { Members, StateOf, useEnsembles } from './ensembles';

const pathTo = (ensemble: Ensemble): string => `/synod/v1/ensembles/${pathOf(ensemble.name)}`;

const scaling = (ensemble: Ensemble): Question => ({
  title: `Scale ${ensemble.name}`,
  text: 'An odd number up to 9. Each member needs an agent of its own; the data of a removed member is deleted.',
  go: 'Scale',
  fields: [
    {
      name: 'members',
      label: 'Members',
      kind: 'number',
      min: 1,
      step: 2,
      value: String(ensemble.definition.ensemble.members),
    },
  ],
  run: async ({ members }) => {
    await act('PATCH', pathTo(ensemble), { ensemble: { members: Number(members) } });
    return { text: `Scaling ${ensemble.name} to ${members}` };
  },
});

const restarting = (ensemble: Ensemble): Question => ({
  title: `Restart ${ensemble.name}`,
  text: ensemble.members.length > 1 ? 'Members restart one at a time, the leader last.' : 'It stops for a moment.',
  go: `Restart ${ensemble.name}`,
  run: async () => {
    await act('POST', `${pathTo(ensemble)}?restart=true`);
    return { text: `Restarting ${ensemble.name}` };
  },
});

const deleting = (ensemble: Ensemble): Question => ({
  title: `Delete ${ensemble.name}`,
  text: 'Its members are stopped, and all its znodes are deleted permanently.',
  go: `Delete ${ensemble.name}`,
  danger: true,
  run: async () => {
    const from = location.hash;
    await act('DELETE', `${pathTo(ensemble)}?wipe=true`);
    goOn(from, to.overview);
    return { text: `${ensemble.name} is being deleted` };
  },
});

function Actions({ ensemble }: { ensemble: Ensemble }) {
  const action = (label: string, text: string, question: (of: Ensemble) => Question) => (
    <Act
      label={label}
      right="change_apps"
      at={placeOfApp(ensemble.name)}
      text={text}
      question={() => question(ensemble)}
    />
  );
  return (
    <div class="acts">
      {action('Scale', 'Change the number of members', scaling)}
      {action('Restart', 'Restarts its members', restarting)}
      <More>{action('Delete', 'Deletes the ensemble and its data', deleting)}</More>
    </div>
  );
}

export function EnsembleView({ name }: { name: string }) {
  const asked = useEnsembles();
  const ensemble = asked.value?.ensembles.find((one) => one.name === name);
  return (
    <Fragment>
      <Crumb name={name} />
      <div class="title">
        <h1>
          {lastOf(name)} <span class="soft">ensemble</span> {ensemble && <StateOf ensemble={ensemble} />}
        </h1>
        {ensemble && !ensemble.deleting && <Actions ensemble={ensemble} />}
      </div>
      {ensemble ? (
        <div class="stack">
          <section>
            <Members ensemble={ensemble} />
          </section>
          <p class="soft">
            Each member reserves {amount(ensemble.definition.cpus)} CPUs and {mebibytes(ensemble.definition.mem)}.
          </p>
          <Hand>{`synod ensemble show ${name}`}</Hand>
        </div>
      ) : (
        <Waiting what="the ensemble" trouble={asked.value ? `there is no ensemble ${name}` : asked.trouble} />
      )}
    </Fragment>
  );
}
