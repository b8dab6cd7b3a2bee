using System;
using System.Linq;

using Hexad.Control;

namespace Hexad.Machines;

/// <summary>The work of each kind that has an <see cref="Operation"/> as its record.</summary>
internal static class OperationWorks
{
    /// <summary>The reply to <see cref="RunnerRequests.Kinds"/>.</summary>
    public static string[] Kinds =>
        [.. Enum.GetValues<OperationKind>().Where(static it => Of(it) is not null).Select(static it => $"{it}"), RestoreOrder.Edition];

    /// <summary>Null if this release cannot run the kind.</summary>
    public static OperationWork? Of(OperationKind kind) => kind switch
    {
        OperationKind.Switch => SwitchWork.Run,
        OperationKind.Rotation => RotationWork.Run,
        OperationKind.Restore => RestoreWork.Run,
        OperationKind.Recovery or OperationKind.Promotion => CatchUpWork.Run,
        _ => null,
    };
}
