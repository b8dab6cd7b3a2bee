using System.Linq;

namespace Hexad.Compat.Tests.Differential;

/// <summary>Decides whether two replies to a call agree.</summary>
/// <param name="apartMs">How much time may have passed between the two runs of a call.</param>
internal sealed class Comparison(long apartMs, bool excuses)
{
    public bool Agree(Call call, Value expected, Value actual)
    {
        if (call.RunsSeveral && expected.IsError) return call.Inner.Any(inner => Agree(inner, expected, actual));
        if ((call.Is("EXEC") || call.RunsSeveral) && expected.Items.Length > 0 && expected.Items.Length == call.Inner.Count)
        {
            return actual.Kind == expected.Kind && actual.Items.Length == expected.Items.Length
                && call.Inner.Select((inner, i) => Agree(inner, expected.Items[i], actual.Items[i])).All(agrees => agrees);
        }

        if (!call.Is("EXEC") && call.Inner is [Call scripted]) call = scripted;
        (expected, actual) = (Unspecified.Defined(call, expected), Unspecified.Defined(call, actual));
        foreach (KnownDifference known in excuses ? KnownDifferences.All : [])
            if (known.Rest is { } rest && known.Concerns(call)) (expected, actual) = rest(expected, actual);
        return AreEqual(call, expected, actual, mayBeTime: !Unspecified.IsIdleTime(call));
    }

    private bool AreEqual(Call call, Value expected, Value actual, bool mayBeTime)
    {
        if (expected.Kind != actual.Kind || expected.IsNull != actual.IsNull || expected.Items.Length != actual.Items.Length) return false;
        if (expected.Kind is '*' or '~' or '%' or '>')
        {
            return expected.Items.Select((item, i) => AreEqual(call, item, actual.Items[i],
                !Unspecified.IsIdleTime(call) || Unspecified.IsIdlePosition(call, expected, i))).All(equal => equal);
        }

        return expected.Text == actual.Text || (mayBeTime && expected.Kind == ':'
            && Unspecified.AreSameTime(call, long.Parse(expected.Text), long.Parse(actual.Text), apartMs));
    }
}
