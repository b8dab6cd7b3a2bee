using System;
using System.IO;
using Hexad.Processes;
using Xunit;

namespace Hexad.Guide;

/// <summary>scripts/run-tests and scripts/build, in a small tree whose compiler and test programs only note how they are called.</summary>
public sealed class RunTestsTests : IDisposable
{
    private const string Tree = """
        mkdir -p scripts stand-ins src gen
        cp "$0/scripts/run-tests" "$0/scripts/build" "$0/scripts/when-idle" scripts
        touch Directory.Build.props Directory.Build.targets BannedSymbols.txt global.json .editorconfig src/Get.cs src/Set.cs stand-ins/gcc
        printf '#!/bin/sh\necho "$*" >>prepared\n' >scripts/prepare
        cat >stand-ins/dotnet <<'END'
        #!/bin/sh
        echo "$1 $2" >>calls
        [ ! -e $1.fails ] || exit 1
        if [ $1 = publish ]; then install -D /bin/true out/hexad; fi
        END
        for name in Architecture Wire Host Aspire; do
            folder=tests/$name.Tests
            mkdir -p $folder/bin/Release/net10.0
            echo xunit.v3 >$folder/$name.Tests.csproj
            echo "$folder/$name.Tests.csproj" >>Hexad.slnx
            echo "class Only${name}Tests, class SharedTests { void A_bug }" >$folder/Tests.cs
            cat >$folder/bin/Release/net10.0/Hexad.$name.Tests <<END
        #!/bin/sh
        echo "$name on \${HEXAD_BINARY#\$PWD/}: \$*" >>calls
        if [ -e $name.crashes ]; then kill -9 \$\$; fi
        if [ -e $name.says ]; then exec cat $name.says; fi
        echo 'Total: 2, Errors: 0, Failed: 0, Skipped: 0, Not Run: 0'
        END
        done
        echo SourceTree'.'Hexad EarlierReleases.All '"stage", "smoke"' >>tests/Host.Tests/Tests.cs
        echo '"length", "long"' >>tests/Wire.Tests/Tests.cs
        chmod 755 scripts/prepare stand-ins/* tests/*/bin/Release/net10.0/*
        """;

    private readonly string _folder = Directory.CreateTempSubdirectory("hexad-run-tests-").FullName;

    public RunTestsTests() => Calls(Tree + "\ntouch calls");

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public void A_class_needs_only_its_project()
    {
        Assert.Matches(@"^build tests/Wire.Tests/\S+\nWire on : .* -method \*\.OnlyWireTests\.\* .*\n$", Calls("run OnlyWireTests"));
        Assert.Matches(@"^build tests/Wire\S+\nWire on : .* -method \*\.SharedTests\.A_b\* .*\n$", Calls("run Wire/SharedTests.A_b"));
    }

    [Theory]
    [InlineData("echo changed >src/Get.cs; touch -d 2001-01-01 src/Get.cs")]
    [InlineData("rm src/Get.cs")]
    public void The_native_program_is_tested_only_while_it_is_current(string change)
    {
        Assert.Matches(@"^build Hexad.slnx\n(?s:.*)publish (?s:.*)Host on out/hexad", Calls("run --long; grep releases prepared"));
        Assert.Matches(@"^build tests/Host.Tests/\S+\nHost on out/hexad", Calls("run Host"));
        Assert.Matches(@"\nbuild src/Hexad\nHost on src/Hexad/bin/", Calls($"{change}; run Host"));
        Assert.Contains("publish ", Calls("run --long"));
        Assert.DoesNotContain("publish ", Calls("run --long"));
    }

    [Fact]
    public void The_first_stage_has_the_short_tests_and_smoke_tests_and_needs_no_native_program()
    {
        string calls = Calls("run; test $(cat prepared) = smoke");
        Assert.Matches("Wire on .* -trait- length=long ", calls);
        Assert.Matches("Host on src/Hexad/bin/.* -trait stage=smoke ", calls);
        Assert.Matches("Architecture on .* -explicit only\n$", calls);
        Assert.DoesNotMatch("publish|Aspire", calls);
    }

    [Fact]
    public void The_second_stage_has_all_that_the_first_leaves_out()
    {
        string calls = Calls("run --rest; grep libraries prepared; grep last-release prepared");
        Assert.Matches("Wire on .* -trait length=long ", calls);
        Assert.Contains("Host on out/hexad: -noColor -trait- needs=packages -result-xml", calls);
        Assert.Contains("Aspire on out/hexad: -noColor -trait- needs=packages -result-xml", calls);
        Assert.DoesNotContain("Architecture", calls);
        Assert.Matches(@"^build tests/Wire\S+\nWire on .* -trait length=long .*\n$", Calls("run --rest Wire"));
    }

    [Fact]
    public void Costly_variants_run_in_the_soak_and_in_neither_stage()
    {
        Calls("""echo '"stage", "soak"' >>tests/Wire.Tests/Tests.cs""");
        Assert.Matches("Wire on .* -preEnumerateTheories -trait- stage=soak -trait- length=long ", Calls("run"));
        Assert.Matches("Wire on .* -preEnumerateTheories -trait- stage=soak -trait length=long ", Calls("run --rest"));
        Assert.Matches(@"^build Hexad.slnx\nWire on .* -preEnumerateTheories -trait stage=soak .*\n$", Calls("run --soak"));
        Assert.DoesNotContain("soak", Calls("run --long"));
    }

    [Fact]
    public void A_program_that_only_computes_has_the_lowest_priority_and_a_limit_of_CPU_time() => Calls("""
        echo 'echo $(nice) $(ulimit -t) >limits' >>tests/Wire.Tests/bin/Release/net10.0/Hexad.Wire.Tests
        export TEST_LIMIT_SECONDS=321
        run Wire Host
        test "$(cat limits)" = '19 321'
        """);

    [Fact]
    public void A_program_that_was_built_without_a_linker_is_outdated_when_there_is_one() => Calls("""
        mkdir few
        for name in dirname find sha256sum sort cat mktemp rm install; do ln -s $(command -v $name) few; done
        ln -s ../stand-ins/dotnet few
        PATH=$PWD/few scripts/build
        PATH=$PWD/few scripts/build --is-current
        ! PATH=$PWD/stand-ins:$PATH scripts/build --is-current
        """);

    [Theory]
    [InlineData("build")]
    [InlineData("publish")]
    public void A_build_that_fails_ends_the_run(string verb)
    {
        Outcome outcome = Play($"touch {verb}.fails; run --long");
        Assert.Equal(1, outcome.Code);
        Assert.EndsWith("\n0 passed, 1 failed, 0 skipped\n", outcome.Output, StringComparison.Ordinal);
    }

    [Fact]
    public void A_build_keeps_a_release() => Assert.Contains("publish ", Calls("mkdir -p out/dist; run --long; test -d out/dist"));

    [Theory]
    [InlineData("Wire", false)]
    [InlineData("--long Wire", true)]
    [InlineData("OnlyWireTests", true)]
    [InlineData("Wire OnlyWireTests", true)]
    public void Long_tests_run_on_request(string arguments, bool run) => Assert.Equal(run, !Calls($"run {arguments}").Contains("=long"));

    [Theory]
    [InlineData("Wire", false)]
    [InlineData("OnlyWireTests", true)]
    public void Tests_of_packages_run_on_request(string name, bool run) => Assert.Equal(run, !Calls($"run {name}").Contains("=packages"));

    [Theory]
    [InlineData("MisspeltTests")]
    [InlineData("SharedTests.Misspelt")]
    public void A_name_that_matches_nothing_is_refused_before_the_build(string name)
    {
        Outcome outcome = Play($"run Wire {name}");
        Assert.Equal((2, ""), (outcome.Code, File.ReadAllText(Path.Combine(_folder, "calls"))));
        Assert.Contains($"no test program, class or test \"{name}\"", outcome.Error);
    }

    [Theory]
    [InlineData("touch Wire.crashes")]
    [InlineData("touch Host.crashes")]
    [InlineData("touch Aspire.crashes")]
    [InlineData("touch Host.says")]
    [InlineData("echo Total: 0 >Host.says")]
    public void A_program_that_crashes_ends_early_or_runs_no_test_fails_the_run(string fault)
    {
        Outcome outcome = Play($"{fault}; run --long");
        Assert.Equal(1, outcome.Code);
        Assert.EndsWith("\n8 passed, 1 failed, 0 skipped\n", outcome.Output, StringComparison.Ordinal);
    }

    [Fact]
    public void A_long_message_of_a_failure_is_shown_with_its_end_and_its_place() => Assert.Matches(
        @"\nScene \[FAIL\]\nstep 1\n(?s:.*)\.\.\.\n(?s:.*)step 500\nPage.cs\nScene.cs\nOther \[FAIL\]\nshort\n8 passed, 2 failed",
        Play("""
            { echo 'Scene [FAIL]'; seq -f 'step %g' 500; printf '%s\n' 'Stack Trace:' Page.cs Scene.cs Runtime.cs; } >Host.says
            printf '%s\n' 'Other [FAIL]' short '  Finished:' 'Total: 2, Errors: 0, Failed: 2, Skipped: 0, Not Run: 0' >>Host.says
            run --long
            """).Output);

    [Fact]
    public void The_log_ends_with_the_program_that_has_failed_first() => Assert.Matches(
        @"\nHost \[FAIL\]\nAspire \[FAIL\]\n8 passed, 2 failed",
        Play("""
            for name in Aspire Host; do printf '%s\n' "$name [FAIL]" '  Finished:' 'Total: 2, Failed: 1' >$name.says; done
            run --long
            """).Output);

    [Theory]
    [InlineData(":", 0, "14 passed, 0 failed")]
    [InlineData("touch format.fails", 1, "14 passed, 1 failed")]
    [InlineData("touch format.fails Host.crashes", 1, "6 passed, 2 failed")]
    [InlineData("touch Aspire.crashes", 1, "12 passed, 1 failed")]
    [InlineData("touch format.fails build.fails", 1, "0 passed, 2 failed")]
    [InlineData("echo '[ $1 != test ]' >>scripts/prepare", 1, "8 passed, 1 failed")]
    [InlineData("echo '[ $1 != last-release ]' >>scripts/prepare", 1, "8 passed, 1 failed")]
    [InlineData("export TEST_SERIAL=1", 0, "14 passed, 0 failed")]
    [InlineData("echo '[ $1 != publish ] || touch out/hexad.dll' >>stand-ins/dotnet", 1, "14 passed, 1 failed")]
    public void CI_ends_with_totals_that_count_every_step(string fault, int code, string totals)
    {
        Outcome outcome = PlayCI(fault);
        Assert.Equal(code, outcome.Code);
        Assert.EndsWith($"\n{totals}, 0 skipped\n", outcome.Output, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(1_000_000, false)]
    [InlineData(-1, true)]
    public void CI_prints_the_time_of_each_stage_and_reports_an_exceeded_budget(int budget, bool isExceeded)
    {
        Outcome outcome = PlayCI($"export CPU_BUDGET_SECONDS={budget}");
        Assert.Matches(@"\nmake test took \d+ s, and \d+ s of CPU time\nmake test-rest took \d+ s", outcome.Output);
        Assert.Equal((0, isExceeded), (outcome.Code, outcome.Output.Contains("OVER BUDGET")));
    }

    [Theory]
    [InlineData("System;System.IO;CsCheck;Hexad.Wire;Hexad.Wire.Bus;static A.B;A = B", 0)]
    [InlineData("CsCheck;System", 1)]
    [InlineData("Hexad.Wire.Bus;Hexad.Wire", 1)]
    [InlineData("static A.B;Xunit", 1)]
    public void The_check_of_the_format_finds_usings_that_are_not_sorted(string usings, int code)
    {
        File.WriteAllLines(Path.Combine(_folder, "src/Get.cs"), Array.ConvertAll(usings.Split(';'), static name => $"using {name};"));
        Outcome outcome = Play("""
            cp "$0/scripts/format" scripts
            install -D /bin/true tests/tools/lint/node_modules/.bin/eslint
            echo src/Set.cs >tests/tools/lint/older-files.txt
            PATH=$PWD/stand-ins:$PATH scripts/format --check
            """);
        Assert.True(outcome.Code == code && outcome.Output.Contains("not sorted") == (code != 0), outcome.ToString());
    }

    [Fact, Trait("length", "long"), Trait("stage", "soak")]
    public void A_source_that_is_put_back_with_its_old_time_is_compiled() => Calls("""
        rm global.json Directory.Build.*; mkdir project; cd project
        cp "$0/Directory.Build.targets" .
        echo '<Project Sdk="Microsoft.NET.Sdk"><PropertyGroup><TargetFramework>net10.0</TargetFramework></PropertyGroup></Project>' \
            >A.csproj
        for name in Changed Restored; do
            echo "class ${name}Source;" >Source.cs
            touch -d 2001-01-01 Source.cs
            dotnet build --disable-build-servers -p:RunAnalyzers=false
            grep ${name}Source bin/Debug/net10.0/A.dll
        done
        """);

    private Outcome PlayCI(string preparation) => Play($"""
        install -D "$0/.ci/run" .ci/run
        cp "$0/Makefile" .
        printf '#!/bin/sh\necho checked\n! test -e format.fails\n' >scripts/format; chmod 755 scripts/format
        {preparation}
        PATH=$PWD/stand-ins:$PATH .ci/run
        """);

    private string Calls(string commands)
    {
        Outcome outcome = Play(commands);
        Assert.True(outcome.Code == 0, outcome.ToString());
        return File.ReadAllText(Path.Combine(_folder, "calls"));
    }

    private Outcome Play(string commands) => Shell.Run("env",
        ["-C", _folder, "-u", SourceTree.BinaryVariable, "-u", "MAKEFLAGS", "-u", "PROGRAM", "sh", "-ec",
        $"run() {{ : >calls; PATH=$PWD/stand-ins:$PATH scripts/run-tests \"$@\"; }}\n{commands}", SourceTree.Root], limitMs: 240_000);
}
