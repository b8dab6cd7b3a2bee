using Xunit;

namespace Hexad.Architecture.Tests;

public sealed class SystemdUnitTests
{
    // By default, systemd stops all processes of a unit when the kernel has killed one.
    [Fact]
    public void No_unit_stops_when_a_child_process_is_killed_for_memory()
    {
        string[] units = [.. Repository.Files("*.service", "packaging")];
        Assert.NotEmpty(units);
        Assert.All(units, static unit => Assert.Contains("OOMPolicy=continue", Repository.Read(unit).Split('\n')));
    }
}
