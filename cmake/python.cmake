# Steps of the build need no package, so any Python of this version runs them.
find_package(Python3 3.15 REQUIRED COMPONENTS Interpreter)

# Tests run in the environment that ./dev makes of tools/requirements.txt. ctest itself puts it first on PATH, for the
# scripts that they start.
set(test_environment "${PROJECT_SOURCE_DIR}/build/python/bin")
set(SYNOD_TEST_PYTHON "${test_environment}/python3")
file(CONFIGURE OUTPUT "${PROJECT_BINARY_DIR}/test_path.cmake" @ONLY
  CONTENT [[set(ENV{PATH} "@test_environment@:$ENV{PATH}")]])
set_property(DIRECTORY APPEND PROPERTY TEST_INCLUDE_FILES "${PROJECT_BINARY_DIR}/test_path.cmake")
