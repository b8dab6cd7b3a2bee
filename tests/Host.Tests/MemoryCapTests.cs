using System.Collections.Generic;
using Hexad.Core;
using Xunit;

namespace Hexad.Host.Tests;

/// <summary>The memory that a process may use is read from the files of Linux.</summary>
public sealed class MemoryCapTests
{
    [Theory]
    [InlineData("0::/", "/sys/fs/cgroup/memory.max", "1000", 1000)]
    [InlineData("0::/", "/sys/fs/cgroup/memory.max", "max", long.MaxValue)]
    [InlineData("0::/system.slice/hexad.service", "/sys/fs/cgroup/system.slice/hexad.service/memory.max", "1000", 1000)]
    [InlineData("0::/system.slice/hexad.service", "/sys/fs/cgroup/system.slice/memory.max", "1000", 1000)]
    [InlineData("0::/", "/sys/fs/cgroup/memory.high", "max", long.MaxValue)]
    [InlineData("0::/system.slice/hexad.service", "/sys/fs/cgroup/system.slice/hexad.service/memory.high", "1000", 1000)]
    [InlineData("0::/system.slice/hexad.service", "/sys/fs/cgroup/system.slice/memory.high", "1000", 1000)]
    [InlineData("5:cpu:/a\n4:memory:/docker/b\n0::/", "/sys/fs/cgroup/memory/memory.limit_in_bytes", "1000", 1000)]
    [InlineData("5:cpu:/a", "/sys/fs/cgroup/memory/a/memory.limit_in_bytes", "1000", long.MaxValue)]
    [InlineData("", "/proc/self/limits", "Max file size  5  5  bytes\nMax data size    1000    unlimited   bytes", 1000)]
    [InlineData("", "/proc/self/limits", "Max data size    unlimited    unlimited   bytes", long.MaxValue)]
    public void The_cap_is_the_lowest_limit_that_applies(string groups, string file, string text, long cap)
    {
        var files = new Dictionary<string, string> { ["/proc/self/cgroup"] = groups, [file] = text };
        Assert.Equal(cap, MemoryCap.Read(path => files.GetValueOrDefault(path, "")));
    }
}
