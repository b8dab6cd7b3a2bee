using Hexad.Machines;
using Xunit;

namespace Hexad.Tools.Tests;

public sealed class BackupChangeTests
{
    private static readonly BackupAssignment Shortening = new(4, "a", "/backups") { HistoryId = "f00d", NextAge = new("1d 2h", 500) };
    private static readonly BackupChange Repetition = new("a", "/backups", UnixMs: 100);

    [Theory]
    [InlineData(null, "7d", "1d 2h", 500L)]
    [InlineData("1d 2h", "7d", "1d 2h", 500L)]
    [InlineData("1m", "7d", "1m", 100 + BackupChange.GraceMs)]
    [InlineData("1w", "1w", null, null)]
    [InlineData("30d", "30d", null, null)]
    public void Another_age_restarts_or_cancels_the_grace(string? given, string inForce, string? pending, long? fromMs)
    {
        BackupAssignment next = (Repetition with { MaxAge = given }).ApplyTo(Shortening);
        Assert.Equal((4L, inForce, pending, fromMs), (next.Number, next.MaxAge, next.NextAge?.Age, next.NextAge?.FromUnixMs));
    }

    [Fact]
    public void The_first_age_applies_at_once_unless_the_target_has_a_longer_history()
    {
        Assert.Equal(new BackupAssignment(1, "a", "/backups", "1m"), (Repetition with { MaxAge = "1m" }).ApplyTo(null));
        BackupAssignment next = (Repetition with { FoundAge = "30d", MaxAge = "7d" }).ApplyTo(null);
        Assert.Equal(("30d", "7d"), (next.MaxAge, next.NextAge?.Age));
    }

    [Theory]
    [InlineData("30d", "30d")]
    [InlineData("3d", "7d")]
    public void Without_an_age_no_history_at_the_target_is_shortened(string found, string kept)
    {
        foreach (BackupAssignment? present in (BackupAssignment?[])[null, Shortening with { Target = "/other" }])
        {
            BackupAssignment next = (Repetition with { FoundAge = found }).ApplyTo(present);
            Assert.Equal((kept, null), (next.MaxAge, next.NextAge));
        }
    }

    [Fact]
    public void A_line_that_an_earlier_release_has_kept_ends_with_its_value()
    {
        string text = Shortening.Encode();
        Assert.Equal(Shortening, BackupAssignment.Parse(text));
        Assert.Equal(Shortening.Renewed(), BackupAssignment.Parse(text.Replace("number 4", "number 5")));
        Assert.Null(BackupAssignment.Parse(text.Replace("max-age 7d", "max-age 30d"))!.NextAge);
    }
}
