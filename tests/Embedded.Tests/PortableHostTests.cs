using System.Runtime.CompilerServices;
using Hexad.Processes;
using Xunit;

namespace Hexad.Embedded.Tests;

/// <summary>Embedded nodes as they run on Windows and macOS. With HEXAD_HOST=portable, all tests of this program run that way.</summary>
public sealed class PortableHostTests
{
    [Fact]
    public void Clusters_fail_over_without_native_calls_on_one_address()
    {
        Assert.SkipWhen(PortableHost.IsUsed, "All tests run on the portable host");
        Outcome outcome = PortableHost.RunTests(
            "*.ClusterTests.A_replica_takes_over*", "*.ClusterTests.An_isolated_primary*", "*.ClusterTests.A_stopped_primary*",
            "*.DurabilityTests.A_primary_that_is_cut_off*", "*.SingleShardTests.The_Sentinel_client*");
        Assert.True(outcome.Code == 0, outcome.ToString());
        Assert.Contains("Total: 5, Errors: 0, Failed: 0, Skipped: 0", outcome.Output);
    }

    [ModuleInitializer]
    internal static void ForbidNativeCalls() => PortableHost.ForbidNativeCalls();
}
