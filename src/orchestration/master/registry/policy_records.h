// What the operator has laid down, as the registry holds it: quotas of roles, and maintenance.
//
// Errors  malformed for bytes that no master wrote.
#pragma once

#include <vector>

#include "orchestration/master/core/types.h"
#include "platform/base/bytes.h"
#include "platform/base/result.h"

namespace synod::master {

Result<std::vector<core::QuotaRecord>> read_quotas(ByteView bytes);
Bytes quotas_to_bytes(const std::vector<core::QuotaRecord>& quotas);

Result<core::MaintenanceRecord> read_maintenance(ByteView bytes);
Bytes maintenance_to_bytes(const core::MaintenanceRecord& record);

}  // namespace synod::master
