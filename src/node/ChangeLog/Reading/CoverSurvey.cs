using System.Collections.Generic;
using Hexad.Calls;
using Hexad.ChangeRules;

namespace Hexad.ChangeLog;

/// <summary>Lets other modules ask a node what its files cover.</summary>
public static class CoverSurvey
{
    public static RpcRequest Request(long era) => new(Surveys.Topic, new SurveyRequest(era, From: 0).Encode()) { IsRepeatable = true };

    /// <summary>Null if the node has not responded, or has yet to read its files.</summary>
    public static IReadOnlyList<Cover>? CoversIn(RpcResponse response) =>
        response.Error is null && Survey.Decode(response.Body) is { IsIndexed: true } survey ? survey.Covers : null;
}
