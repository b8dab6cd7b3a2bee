using System.Collections.Generic;
using System.Linq;

namespace Hexad.Chaos.Replies;

/// <summary>
/// The steps that were sent on a connection which has ended before their replies. They can still run at any later time, so their client
/// gives up these keys: it reads them, which must show a possible result, deletes them, and goes on with others. The final comparison then
/// allows for them only what the steps that had not run can have written since.
/// </summary>
/// <param name="Before">The contents after the last step with a reply.</param>
/// <param name="MayHaveGaps">Whether a fault may have made the server refuse some steps. Otherwise a prefix of them runs.</param>
internal sealed record Doubt(KeySet Keys, Contents Before, Step[] Steps, bool MayHaveGaps)
{
    /// <summary>The possible contents, each with the number of steps that can no longer run. Those numbers ascend.</summary>
    public List<(Contents Contents, int Passed)> Outcomes()
    {
        List<(Contents Contents, int Passed)> outcomes = [(Before, 0)];
        for (int i = 0; i < Steps.Length; i++)
        {
            Contents[] starts = MayHaveGaps ? [.. outcomes.Select(static outcome => outcome.Contents).Distinct()] : [outcomes[^1].Contents];
            foreach (Contents start in starts) outcomes.Add((Steps[i].Apply(start).After, i + 1));
        }

        return outcomes;
    }

    /// <summary>What the keys can hold if they were deleted at some time after the first steps had passed.</summary>
    public Contents[] OutcomesAfterDeletion(int passed) =>
    [
        .. Enumerable.Range(passed, Steps.Length - passed + 1)
            .SelectMany(first => (this with { Before = Contents.Empty, Steps = Steps[first..] }).Outcomes())
            .Select(static outcome => outcome.Contents).Distinct(),
    ];
}
