gpu_budgets: {H100: 16, nvidia-l4: 40, "*": 2}
namespace_budgets: {team-a: {max_gpus: 8, weight: 2}, "*": {}}
deployments: [{name: chat, gpu_type: H100}]
