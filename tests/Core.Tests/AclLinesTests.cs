using Xunit;

namespace Hexad.Core.Tests;

public sealed class AclLinesTests
{
    [Theory]
    [InlineData("#1 #2 ~a %R~b &c &d -@all +get +set", "#2 #1 %R~b ~a &d &c -@all +set +get", true)]
    [InlineData("-@all (~a +get +set) (~b) +get)", "-@all (~b) +get) (~a +set +get)", true)]
    [InlineData("-@all +@read -get", "-@all -get +@read", false)]
    [InlineData("-@all (~a +get) (~b +set)", "-@all (~a +set) (~b +get)", false)]
    public void Rules_are_equal_only_if_their_order_has_no_effect(string one, string other, bool areEqual) =>
        Assert.Equal(areEqual, AclLines.Sorted($"user u on {one}") == AclLines.Sorted($"user u on {other}"));
}
