using System;
using System.Linq;
using Hexad.Persistence.Aof;
using Xunit;

namespace Hexad.Persistence.Tests;

public sealed class IncrementChainTests
{
    // Each increment is its last offset, after a plus if it continues the one before.
    [Theory]
    [InlineData(20L, "10 +20 +30 +40", "+30 +40")]
    [InlineData(20L, "+30 +?", "+30 +?")]
    [InlineData(20L, "10 30", "30")]
    [InlineData(20L, "10 +20", "")]
    [InlineData(20L, "10 +30", null)]
    [InlineData(20L, "25 30", null)]
    [InlineData(20L, "? +30", null)]
    [InlineData(null, "20 +30", null)]
    public void Only_increments_that_are_known_to_follow_the_base_are_loaded(long? baseOffset, string files, string? expected)
    {
        AofFile[]? chosen = IncrementChain.After(baseOffset, [.. files.Split(' ').Select(static (name, index) => new IncrementEnds(
            new AofFile(name, index + 1, AofFileType.Increment), name[0] == '+', long.TryParse(name, out long end) ? end : null))]);
        Assert.Equal(expected?.Split(' ', StringSplitOptions.RemoveEmptyEntries), chosen?.Select(static file => file.Name));
    }
}
