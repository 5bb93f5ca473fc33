# Into the program, as what few commands need should cost no start of an executor.
find_library(SYNOD_YAML NAMES libyaml.a REQUIRED)
synod_folder(yaml LINKS synod_base synod_json)
target_link_libraries(synod_yaml PRIVATE "${SYNOD_YAML}")
