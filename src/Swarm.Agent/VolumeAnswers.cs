using Swarm.Rpc.Dispatch;
using Swarm.Rpc.Volumes;

namespace Swarm.Agent;

/// <summary>Lists the node's volumes in the heartbeats of one session. No heartbeat waits for the list, since the disk may hang.</summary>
internal sealed class VolumeAnswers(Func<CancellationToken, Task<CopyList>>? list)
{
    private long _question;
    private Task<CopyList>? _answer;

    internal HeartbeatRequest AddTo(HeartbeatRequest request)
    {
        if (_answer is not { IsCompleted: true } answer)
        {
            return request;
        }

        // If the list has failed, the leader reports that the node does not answer.
        _answer = null;
        return answer.IsCompletedSuccessfully ? request with { Volumes = answer.Result, VolumeQuestion = _question } : request;
    }

    internal void Take(HeartbeatResponse response, CancellationToken session)
    {
        if (response.VolumeQuestion != 0 && _answer is null)
        {
            (_question, _answer) = (response.VolumeQuestion, list?.Invoke(session));
        }
    }
}
