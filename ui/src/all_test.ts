// What of the page needs no browser, in one program of node.
import './data/addresses_test';
import './data/calls_test';
import './data/data_test';
import './data/draft_test';
import './data/kinds_test';
import './data/lines_test';
import './data/measures_test';
import './data/rights_test';
import './data/room_test';
import './data/trial_test';
import './definitions_test';
import './parts/parts_test';
import './parts/runs_test';
import './parts/status_test';
import './plan_test';
import './route_test';
import './views/past_test';
