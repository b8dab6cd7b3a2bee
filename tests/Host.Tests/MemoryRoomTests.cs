using System.Collections.Generic;
using Hexad.Core;
using Xunit;

namespace Hexad.Host.Tests;

public sealed class MemoryRoomTests
{
    private const string Machine = "MemTotal:  10 kB\nMemFree:  1 kB\nMemAvailable:  4 kB\nSwapFree:  1 kB";

    [Theory]
    [InlineData("0::/", "/sys/fs/cgroup/memory.max", "max", "anon 700", 10_240, 5120)]
    [InlineData("0::/", "/sys/fs/cgroup/memory.max", "1000", "file 200\nanon 700\nanon_thp 1", 1000, 300)]
    [InlineData("0::/a/b", "/sys/fs/cgroup/a/memory.high", "1000", "anon 700", 1000, 300)]
    [InlineData("4:memory:/a", "/sys/fs/cgroup/memory/memory.limit_in_bytes", "1000", "rss 1\ntotal_rss 700", 1000, 300)]
    [InlineData("4:memory:/", "/sys/fs/cgroup/memory/memory.limit_in_bytes", "9223372036854771712", "total_rss 700", 10_240, 5120)]
    public void The_room_is_that_of_the_tightest_group_or_of_the_machine(
        string groups, string file, string limit, string use, long totalBytes, long freeBytes)
    {
        var files = new Dictionary<string, string>
        {
            ["/proc/meminfo"] = Machine,
            ["/proc/self/cgroup"] = groups,
            [file] = limit,
            [file[..file.LastIndexOf('/')] + "/memory.stat"] = use,
        };
        Assert.Equal(new MemoryRoom(totalBytes, freeBytes), MemoryRoom.Read(path => files.GetValueOrDefault(path, "")));
    }

    [Fact]
    public void Another_system_has_no_limit() => Assert.True(MemoryRoom.Read(static _ => "").SpareBytes > 1L << 60);
}
