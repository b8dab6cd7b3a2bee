using System.Linq;
using Hexad.Commands;
using Xunit;

namespace Hexad.Engine.Tests;

public sealed class DeclaredFeatureTests
{
    [Fact]
    public void A_command_that_declares_a_feature_is_a_write_and_names_a_known_one()
    {
        CommandRow[] rows = [.. CommandTable.Set.All.Where(static row => row.Feature is not null)];
        Assert.NotEmpty(rows);
        Assert.All(rows, static row =>
        {
            Assert.True(row.Flags.HasFlag(Flags.Write), row.FullName);
            Assert.Contains(Features.All, feature => feature.Name == row.Feature);
        });
    }
}
