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
        cp "$0/scripts/run-tests" "$0/scripts/build" scripts
        touch Directory.Build.props BannedSymbols.txt global.json .editorconfig src/Get.cs src/Set.cs stand-ins/gcc
        cat >stand-ins/dotnet <<'END'
        #!/bin/sh
        echo "$1 $2" >>calls
        if [ $1 = publish ]; then install -D /bin/true out/hexad; fi
        END
        for name in Architecture Wire Host Aspire; do
            folder=tests/$name.Tests
            mkdir -p $folder/bin/Release/net10.0
            echo xunit.v3 >$folder/$name.Tests.csproj
            echo "$folder/$name.Tests.csproj" >>Hexad.slnx
            echo "class Only${name}Tests, class SharedTests" >$folder/Tests.cs
            cat >$folder/bin/Release/net10.0/Hexad.$name.Tests <<END
        #!/bin/sh
        echo "$name on \${HEXAD_BINARY#\$PWD/}: \$*" >>calls
        if [ -e $name.crashes ]; then kill -9 \$\$; fi
        echo 'Total: 2, Errors: 0, Failed: 0, Skipped: 0, Not Run: 0'
        END
        done
        echo SourceTree'.'Hexad >>tests/Host.Tests/Tests.cs
        chmod 755 stand-ins/* tests/*/bin/Release/net10.0/*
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
        Assert.Matches(@"^publish .*\nbuild Hexad.slnx\n(?s:.*)Host on out/hexad", Calls("run"));
        Assert.Matches(@"^build tests/Host.Tests/\S+\nHost on out/hexad", Calls("run Host"));
        Assert.Matches(@"\nbuild src/Hexad\nHost on src/Hexad/bin/", Calls($"{change}; run Host"));
        Assert.StartsWith("publish ", Calls("run"), StringComparison.Ordinal);
        Assert.StartsWith("build Hexad.slnx", Calls("run"), StringComparison.Ordinal);
    }

    [Fact]
    public void A_build_keeps_a_release() => Assert.StartsWith("publish ", Calls("mkdir -p out/dist; run; test -d out/dist"));

    [Theory]
    [InlineData("Wire", false)]
    [InlineData("--long Wire", true)]
    [InlineData("OnlyWireTests", true)]
    public void Long_tests_run_on_request(string arguments, bool run) => Assert.Equal(run, !Calls($"run {arguments}").Contains("=long"));

    [Fact]
    public void A_name_that_matches_nothing_is_refused_before_the_build()
    {
        Outcome outcome = Play("run Wire MisspeltTests");
        Assert.Equal((2, ""), (outcome.Code, File.ReadAllText(Path.Combine(_folder, "calls"))));
        Assert.Contains("no test program or class \"MisspeltTests\"", outcome.Error);
    }

    [Theory]
    [InlineData("Wire")]
    [InlineData("Host")]
    [InlineData("Aspire")]
    public void A_program_that_crashes_fails_the_run(string name)
    {
        Outcome outcome = Play($"touch {name}.crashes; run");
        Assert.Equal(1, outcome.Code);
        Assert.EndsWith("\n8 passed, 1 failed, 0 skipped\n", outcome.Output, StringComparison.Ordinal);
    }

    private string Calls(string commands)
    {
        Outcome outcome = Play(commands);
        Assert.True(outcome.Code == 0, outcome.ToString());
        return File.ReadAllText(Path.Combine(_folder, "calls"));
    }

    private Outcome Play(string commands) => Shell.Run("env",
        ["-C", _folder, "-u", SourceTree.BinaryVariable, "sh", "-ec",
        $"run() {{ : >calls; PATH=$PWD/stand-ins:$PATH scripts/run-tests \"$@\"; }}\n{commands}", SourceTree.Root]);
}
