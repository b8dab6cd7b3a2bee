# make            builds out/hexad: NativeAOT, or the portable build when there is no C linker
#                 on x86-64 it uses AVX2 if this machine has it; INSTRUCTION_SET=x86-64-v2 builds for processors without
# make install    installs it into PREFIX (default /usr/local), with its other names and a sample configuration
# make deb        builds the Debian package of that program, or of HEXAD_BINARY, in out/packages
# make packages   builds NuGet packages, a Debian package, a container image and Kubernetes manifests in out/packages
# make dist       builds what a release page offers in out/dist: the packages, archives for x86-64 and arm64, and checksums
# make try        builds it and starts the recommended set-up in the background: three machines at 127.0.2.1 to 127.0.2.3
# make try-stop   stops them
# make demo       builds it and starts a durable cluster of six nodes on 127.0.0.1, 127.0.0.2 and 127.0.0.3
# make test       runs the short tests, and smoke tests with real servers; scripts/run-tests NAME runs a program or a class
# make test-rest  runs the others on the native program, with the long ones and the last release; PROGRAM=Guide selects a test program
# make test-all   runs "make lint" and all these tests
# make test-kubernetes  runs the Helm chart on real control planes of Kubernetes; needs root and micromamba
# make test-arm64     builds out/arm64/hexad with the cross compiler, and tests it under qemu-user
# make test-packages  builds a release, and runs a cluster from each package and archive
# make lint       runs the analyzers and checks the format, as CI does
# make format     formats new C# and JavaScript files, which CI checks
# make bench      compares its performance with Redis and Valkey, as in docs/reference/performance.md; CASE=name runs some of its cases
#                 RELEASE=last, or a commit, compares with that release instead, and names the cases that have become slower
# make fuzz       fuzzes the parsers; TARGET=name SECONDS=n selects one and sets the duration
# make sim        runs random schedules of the simulator; SCHEDULES=n sets their number, SEED=n repeats one
# make chaos      counts the writes that real clusters of Hexad and Redis lose in faults; CHAOS="--help" lists the options
# make life       operates real or simulated clusters through faults; LIFE="--help" lists the options
# make gate       runs all fixed tests, which a release must pass, and remembers each part's result for the commit; PARTS selects some
# make hunt       plays lives and stories with new seeds for MINUTES=60 of CPU time; TRIALS chooses others

PREFIX ?= /usr/local
INSTRUCTION_SET ?=
SEED ?=
SCHEDULES ?=
TARGET ?=
PROGRAM ?=
CHAOS ?=
CASE ?=
RELEASE ?=
SECONDS ?= 60
MINUTES ?= 60
TRIALS ?=
PARTS ?=

export DOTNET_SYSTEM_GLOBALIZATION_INVARIANT = 1
export DOTNET_CLI_TELEMETRY_OPTOUT = 1
export DOTNET_NOLOGO = 1
export INSTRUCTION_SET

.PHONY: all install deb packages dist try try-stop demo test test-rest test-all test-kubernetes test-arm64 test-packages
.PHONY: lint format bench sim chaos life gate hunt fuzz clean

all:
	@scripts/build

install:
	@scripts/prepare build
	@scripts/build
	@scripts/install "$(PREFIX)"

deb:
	@$(if $(HEXAD_BINARY),:,scripts/prepare build && scripts/build)
	@scripts/packages "$(or $(HEXAD_BINARY),out/hexad)"

packages:
	@scripts/prepare build packages
	@scripts/packages

dist:
	@scripts/prepare build packages arm64
	@scripts/packages
	@scripts/dist

try:
	@scripts/prepare build
	@scripts/build
	@scripts/try

try-stop:
	@scripts/try stop

demo:
	@scripts/prepare build
	@scripts/build
	@out/hexad up --durable --key-groups

test:
	@scripts/prepare build
	@scripts/run-tests

test-rest:
	@scripts/prepare build
	@scripts/run-tests --rest $(PROGRAM)

test-all: lint
	@scripts/run-tests --long

test-kubernetes:
	@scripts/prepare build kubernetes last-release
	@$(if $(HEXAD_BINARY),:,scripts/build)
	@scripts/test-kubernetes

test-arm64:
	@scripts/prepare build image arm64
	@scripts/build-arm64
	@dotnet run --project tests/guide -c Release -- -noColor -class '*.Arm64Tests'

test-packages: dist
	@dotnet run --project tests/guide -c Release -- -noColor -class '*.BuiltPackageTests' -class '*.BuiltLibraryTests'

lint:
	@scripts/prepare build format
	@DOTNET_TieredPGO=0 dotnet build Hexad.slnx -c Release -v quiet -clp:ErrorsOnly -p:RunAnalyzers=true
	@scripts/format --check

format:
	@scripts/prepare format
	@scripts/format

bench:
	@scripts/prepare build bench
	@scripts/bench $(if $(RELEASE),release --program "$$(scripts/build-release $(RELEASE))") $(if $(CASE),--cases "$(CASE)")

sim:
	@scripts/prepare build
	@scripts/sim "$(SEED)" "$(SCHEDULES)"

chaos:
	@scripts/prepare build test
	@scripts/chaos $(CHAOS)

life:
	@scripts/prepare build test
	@scripts/life $(LIFE)

gate:
	@scripts/gate $(PARTS)

hunt:
	@scripts/prepare build
	@SEED="$(SEED)" scripts/hunt "$(MINUTES)" $(TRIALS)

fuzz:
	@scripts/prepare build
	@scripts/fuzz "$(TARGET)" "$(SECONDS)"

clean:
	rm -rf out
