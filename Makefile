# make            builds out/hexad: NativeAOT, or the portable build when there is no C linker
#                 on x86-64 it uses AVX2 if this machine has it; INSTRUCTION_SET=x86-64-v2 builds for processors without
# make install    installs it into PREFIX (default /usr/local), with its other names and a sample configuration
# make packages   builds NuGet packages, a Debian package, a container image and Kubernetes manifests in out/packages
# make demo       builds it and starts a durable cluster of six nodes on 127.0.0.1, 127.0.0.2 and 127.0.0.3
# make test       runs all tests
# make test-arm64     builds out/arm64/hexad with the cross compiler, and tests it under qemu-user
# make test-packages  builds the packages, and runs a cluster from each of them
# make format     formats new C# and JavaScript files, which CI checks
# make bench      compares its performance with Redis and Valkey, as in docs/performance.md; CASE=name runs some of its cases
# make fuzz       fuzzes the parsers; TARGET=name SECONDS=n selects one and sets the duration
# make sim        runs random schedules of the simulator; SCHEDULES=n sets their number, SEED=n repeats one
# make chaos      counts the writes that real clusters of Hexad and Redis lose in faults; CHAOS="--help" lists the options

PREFIX ?= /usr/local
INSTRUCTION_SET ?=
SEED ?=
SCHEDULES ?=
TARGET ?=
CHAOS ?=
CASE ?=
SECONDS ?= 60
SOURCES := $(shell find src gen \( -name bin -o -name obj \) -prune -o -type f -print) Directory.Build.props Directory.Packages.props global.json

export DOTNET_SYSTEM_GLOBALIZATION_INVARIANT = 1
export DOTNET_CLI_TELEMETRY_OPTOUT = 1
export DOTNET_NOLOGO = 1
export INSTRUCTION_SET

.PHONY: all install packages demo test test-arm64 test-packages format bench sim chaos fuzz clean

all: out/.built
	@:

out/.built: $(SOURCES) scripts/build
	@scripts/build
	@echo "$(INSTRUCTION_SET)" >$@

# The stamp names the instruction set that was asked for.
ifneq ($(shell cat out/.built 2>/dev/null),$(INSTRUCTION_SET))
.PHONY: out/.built
endif

install:
	@scripts/prepare build
	@$(MAKE) --no-print-directory all
	@scripts/install "$(PREFIX)"

packages:
	@scripts/prepare build packages
	@scripts/packages

demo:
	@scripts/prepare build
	@$(MAKE) --no-print-directory all
	@out/hexad up --durable

test:
	@scripts/prepare build test
	@$(MAKE) --no-print-directory all
	@scripts/run-tests

test-arm64:
	@scripts/prepare build arm64
	@scripts/build-arm64
	@dotnet run --project tests/guide -c Release -- -noColor -class '*.Arm64Tests'

test-packages:
	@scripts/prepare build packages arm64
	@scripts/packages
	@dotnet run --project tests/guide -c Release -- -noColor -class '*.BuiltPackageTests' -class '*.BuiltLibraryTests'

format:
	@scripts/prepare format
	@scripts/format

bench:
	@scripts/prepare build bench
	@$(MAKE) --no-print-directory all
	@scripts/bench $(if $(CASE),--cases "$(CASE)")

sim:
	@scripts/prepare build
	@scripts/sim "$(SEED)" "$(SCHEDULES)"

chaos:
	@scripts/prepare build test
	@$(MAKE) --no-print-directory all
	@scripts/chaos $(CHAOS)

fuzz:
	@scripts/prepare build
	@scripts/fuzz "$(TARGET)" "$(SECONDS)"

clean:
	rm -rf out
